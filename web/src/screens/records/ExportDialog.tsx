import { useEffect, useState } from 'react';
import type { RecordSearch } from '../../api/types';
import { FormDialog } from '../../components/Dialog';
import { IntegerInput, Select } from '../../components/Inputs';
import { t } from '../../i18n';
import { download } from '../../lib/download';
import { formatCount } from '../../lib/format';
import { jsonLine } from './exportFormats';
import { MAX_FIELD_BYTES, searchStep } from './search';

const STEP_RECORDS = 1000;
const MAX_CHARACTERS = 256 << 20;

export function ExportDialog({ topic, request }: { topic: string; request: RecordSearch }) {
  const [format, setFormat] = useState<'jsonl' | 'csv'>('jsonl');
  const [max, setMax] = useState('10000');
  const [progress, setProgress] = useState<number>();
  const [closed] = useState(() => new AbortController());
  useEffect(() => () => closed.abort(), [closed]);

  const run = async () => {
    const lines: string[] = [];
    let header = '';
    let characters = 0;
    let hasSkipped = false;
    for (let cursor: string | null | undefined; cursor !== null && lines.length < Number(max);) {
      const limit = Math.min(STEP_RECORDS, Number(max) - lines.length);
      const page = await searchStep(
        topic,
        { ...request, cursor, limit, maxFieldBytes: MAX_FIELD_BYTES, export: true, csv: format === 'csv' },
        closed.signal,
      );
      // A file that silently lacks records is worse than none.
      const failure = page.errors[0]?.message ?? page.registryError;
      if (failure) throw new Error(failure);
      header = page.csvHeader ?? '';
      for (const line of [...page.csvRows, ...page.records.map(jsonLine)]) {
        lines.push(line);
        characters += line.length;
      }
      if (characters > MAX_CHARACTERS) throw new Error(t('The file would exceed 256 MiB. Export fewer records.'));
      hasSkipped ||= page.filterError !== null;
      cursor = page.cursor;
      setProgress(lines.length);
    }
    download(`${topic}.${format}`, [header, ...lines]);
    const exported = t('Records exported: {count}', { count: formatCount(lines.length) });
    return hasSkipped ? `${exported}. ${t('Records that cannot be decoded were skipped by the filter.')}` : exported;
  };
  return (
    <FormDialog title={t('Export')} submitLabel={t('Download')} onSubmit={run}>
      <p>{t('The current search runs again and saves whole keys and values.')}</p>
      <div className="fields">
        <Select label={t('Format')} options={{ jsonl: 'JSON Lines', csv: 'CSV' }} value={format} onChange={setFormat} />
        <IntegerInput label={t('Maximum number of records')} value={max} onChange={setMax} required />
      </div>
      {progress !== undefined && (
        <p className="muted">{t('Records read: {count}', { count: formatCount(progress) })}</p>
      )}
    </FormDialog>
  );
}

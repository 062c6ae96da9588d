import { useMutation } from '@tanstack/react-query';
import { useContext, useEffect, useState } from 'react';
import { ApiError } from '../../api/client';
import type { RecordSearch } from '../../api/types';
import { CloseContext, Dialog } from '../../components/Dialog';
import { Form, IntegerInput, Select } from '../../components/Inputs';
import { ErrorNotice, Notice } from '../../components/States';
import { toast } from '../../components/Toasts';
import { t } from '../../i18n';
import { download } from '../../lib/download';
import { formatCount } from '../../lib/format';
import { type ExportJob, exportRecords } from './exportRecords';

/** Stays open if the file is incomplete, which its name says too. */
export function ExportDialog({ topic, search }: { topic: string; search: RecordSearch }) {
  const close = useContext(CloseContext);
  const [format, setFormat] = useState<ExportJob['format']>('jsonl');
  const [max, setMax] = useState('');
  const [progress, onProgress] = useState(0);
  const [closed] = useState(() => new AbortController());
  useEffect(() => () => closed.abort(), [closed]);

  const { mutate, data, error, isPending } = useMutation({
    mutationFn: async () => {
      onProgress(0);
      const maxRecords = max ? Number(max) : Infinity;
      const job = { topic, search, format, maxRecords, signal: closed.signal, onProgress };
      const { parts, count, omissions } = await exportRecords(job);
      download(`${topic}${omissions.length > 0 ? '-incomplete' : ''}.${format}`, parts);
      if (omissions.length === 0) {
        toast(t('All matching records were exported: {count}', { count: formatCount(count) }));
        close();
      }
      return { count, omissions };
    },
  });
  return (
    <Dialog title={t('Export')}>
      <Form className="stack" onSubmit={() => mutate()}>
        <p>
          {format === 'csv'
            ? t('Saves the time, partition, offset and key of each match, and the chosen columns or else all fields.')
            : t('Saves each match whole, in the form that dohle produce reads.')}
        </p>
        <div className="fields">
          <Select
            label={t('Format')}
            options={{ jsonl: 'JSON Lines', csv: 'CSV' }}
            value={format}
            onChange={setFormat}
          />
          <IntegerInput label={t('Maximum number of records')} placeholder={t('All')} value={max} onChange={setMax} />
        </div>
        {isPending && <p className="muted">{t('Records read: {count}', { count: formatCount(progress) })}</p>}
        {!!data?.omissions.length && (
          <Notice>
            <strong>
              {t('The file is incomplete. Records exported: {count}', { count: formatCount(data.count) })}
            </strong>
            <div className="lines">{data.omissions.join('\n')}</div>
          </Notice>
        )}
        <ErrorNotice error={error}>
          {error instanceof ApiError &&
            error.code === 'NOT_A_TABLE' &&
            t('Choose other columns or how to read keys and values, or export JSON Lines.')}
        </ErrorNotice>
        <footer className="row end">
          <button type="button" onClick={close}>
            {t('Cancel')}
          </button>
          <button className="primary" disabled={isPending}>
            {isPending ? t('Working…') : t('Download')}
          </button>
        </footer>
      </Form>
    </Dialog>
  );
}

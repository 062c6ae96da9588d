import { useMutation } from '@tanstack/react-query';
import { Link } from 'wouter';
import { change } from '../../api/changes';
import { at } from '../../api/client';
import type { Field, KafkaRecord } from '../../api/types';
import { Badge } from '../../components/Badge';
import { ChangeDialog } from '../../components/ChangeDialog';
import { Action, Dialog } from '../../components/Dialog';
import { Input, IntegerInput } from '../../components/Inputs';
import { Card, Stat, Stats } from '../../components/Page';
import { ErrorNotice, Notice } from '../../components/States';
import { Table } from '../../components/Table';
import { t } from '../../i18n';
import { download } from '../../lib/download';
import { formatBytes, parseIds } from '../../lib/format';
import { href } from '../../lib/location';
import { formatAge, formatTime } from '../../lib/time';
import { useFields } from '../../lib/useFields';
import { FieldContent } from './FieldContent';
import { describePosition, ProduceDialog } from './ProduceDialog';
import { searchStep } from './search';

interface RecordProps {
  topic: string;
  record: KafkaRecord;
}

function FieldView({ title, field }: { title: string; field: Field | null }) {
  const schema = field?.schemaId === undefined ? undefined : `${field.schemaType} #${field.schemaId}`;
  return (
    <section className="stack compact">
      <div className="row">
        <h2>{title}</h2>
        <Badge>{schema ?? field?.format ?? 'null'}</Badge>
        {field?.message && <Badge>{field.message}</Badge>}
        {field?.masked && <Badge>{t('Masked')}</Badge>}
        {field && <small>{formatBytes(field.size)}</small>}
        {field?.truncated && <Badge tone="warning">{t('Cut off; download the record to see more')}</Badge>}
      </div>
      {field?.error && <Notice>{field.error}</Notice>}
      {field?.text && <FieldContent field={field} />}
    </section>
  );
}

function Headers({ record: { headers, headerCount } }: { record: KafkaRecord }) {
  const text = (field: Field | null) =>
    field ? `${field.format === 'hex' ? '0x' : ''}${field.text}${field.truncated ? '…' : ''}` : 'null';
  return (
    <Card title={`${t('Headers')} (${headerCount})`}>
      <Table
        rows={headers}
        rowId={(header) => headers.indexOf(header)}
        columns={[
          { title: t('Key'), cell: ({ key }) => <code className="clip">{text(key)}</code> },
          {
            title: t('Value'),
            kind: 'fill',
            cell: ({ value }) => (
              <code className="lines" title={value?.error}>
                {text(value)}
              </code>
            ),
          },
        ]}
      />
    </Card>
  );
}

function ResendDialog({ topic, record: { partition, offset } }: RecordProps) {
  const [form, field] = useFields({ topic, partition: '' });
  const target = { topic: form.topic.trim(), partition: parseIds(form.partition)?.[0] };
  const resend = change.POST('/topics/{topic}/records/{partition}/{offset}/resend', {
    ...at({ topic, partition, offset }),
    body: target,
  });
  return (
    <ChangeDialog title={t('Resend')} submitLabel={t('Send')} requests={() => [resend]} onDone={describePosition}>
      <p>{t('The key, value and headers are sent again, byte for byte.')}</p>
      <div className="fields">
        <Input label={t('Topic')} {...field('topic')} required />
        <IntegerInput
          label={t('Partition')}
          placeholder={form.topic.trim() === topic ? String(partition) : t('By key')}
          {...field('partition')}
        />
      </div>
    </ChangeDialog>
  );
}

async function downloadRecord({ topic, record: { partition, offset } }: RecordProps) {
  const position = { from: 'offset' as const, offset, partitions: [partition], uncommitted: true };
  const { lines } = await searchStep(topic, { ...position, limit: 1, format: 'jsonl' });
  if (!lines[0]?.includes(`,"partition":${partition},"offset":${offset},`))
    throw new Error(t('The record cannot be read any more.'));
  download(`${topic}-${partition}-${offset}.json`, lines);
}

export function RecordDrawer({ topic, record }: RecordProps) {
  const { partition, offset, timestamp, key, value, headers } = record;
  const save = useMutation({ mutationFn: downloadRecord });
  const fields = [key, value, ...headers.flatMap((header) => [header.key, header.value])];
  const isMasked = fields.some((field) => field?.masked);
  return (
    <Dialog title={t('Partition {partition}, offset {offset}', { partition, offset })} size="drawer">
      <div className="stack">
        <div className="row">
          <Action right="operate" label={t('Resend')}>
            <ResendDialog topic={topic} record={record} />
          </Action>
          <Action right="produce" label={t('Edit and send')} disabled={isMasked}>
            <ProduceDialog topic={topic} source={record} />
          </Action>
          <button disabled={save.isPending} onClick={() => save.mutate({ topic, record })}>
            {t('Download')}
          </button>
          <Link
            className="actions"
            href={href(['topics', topic, 'records'], { from: 'offset', offset, partitions: partition })}
          >
            {t('Read from here')}
          </Link>
        </div>
        <ErrorNotice error={save.error} />
        <Stats>
          <Stat label={record.isLogAppendTime ? 'LogAppendTime' : 'CreateTime'}>{formatTime(timestamp)}</Stat>
          {timestamp && <Stat label={t('Age')}>{formatAge(timestamp)}</Stat>}
          {timestamp && <Stat label={t('Unix milliseconds')}>{timestamp}</Stat>}
        </Stats>
        <FieldView title={t('Key')} field={key} />
        <FieldView title={t('Value')} field={value} />
        {headers.length > 0 && <Headers record={record} />}
      </div>
    </Dialog>
  );
}

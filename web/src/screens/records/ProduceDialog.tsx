import { useState } from 'react';
import { change } from '../../api/changes';
import { api, at } from '../../api/client';
import { useApi } from '../../api/queries';
import type { KafkaRecord, RecordPosition } from '../../api/types';
import { useCluster } from '../../app/cluster';
import { ChangeDialog } from '../../components/ChangeDialog';
import { Icon } from '../../components/Icon';
import { Input, IntegerInput, Select, TextArea } from '../../components/Inputs';
import { Notice } from '../../components/States';
import { t } from '../../i18n';
import { parseIds, UNKNOWN } from '../../lib/format';
import { prettyJson } from '../../lib/json';
import { BLANK, editsOf, fieldOf, isSame, recordDraft, withLineEndsOf, type Draft, type HeaderDraft } from './draft';
import { useTopicSchema } from './useTopicSchema';

export const describePosition = ({ topic, partition, offset }: RecordPosition) =>
  t('Sent to {topic}, partition {partition}, offset {offset}', { topic, partition, offset: offset ?? UNKNOWN });

interface EditorProps {
  draft: Draft;
  onChange: (draft: Draft) => void;
}

function SchemaChoice({ draft, onChange }: EditorProps) {
  const { subject, schemaId, message } = draft;
  const { data, error, isPending } = useApi(
    ['template', subject, schemaId, message],
    () => api.POST('/record-template', { body: { subject, schemaId, message } }),
    { refetchInterval: false, enabled: Boolean(subject) },
  );
  const version = schemaId ? t('Schema id {id}', { id: schemaId }) : t('Its latest version is used');
  const messages = data?.messages ?? (message ? [message] : []);
  return (
    <>
      <Input
        label={t('Subject')}
        hint={error && !schemaId ? error.message : version}
        value={subject ?? ''}
        onChange={(subject) => onChange({ ...draft, subject, schemaId: undefined, message: undefined })}
      />
      {messages.length > 0 && (
        <Select
          label={t('Protobuf message')}
          options={messages}
          value={message ?? data?.message ?? ''}
          onChange={(message) => onChange({ ...draft, message })}
        />
      )}
      <button
        type="button"
        disabled={isPending || !data}
        onClick={() => data && onChange({ ...draft, text: prettyJson(data.text) })}
      >
        {t('Insert template')}
      </button>
    </>
  );
}

function FieldEditor({ label, rows, draft, onChange }: EditorProps & { label: string; rows: number }) {
  const formats = { text: t('Text'), json: 'JSON', hex: 'Hex', null: 'null' };
  const { hasRegistry } = useCluster();
  if (draft.truncated) return <p>{t('{field}: too large to edit here, and sent unchanged.', { field: label })}</p>;
  const format = draft.format === 'null' ? 'text' : draft.format;
  return (
    <div className="field-editor">
      <TextArea
        label={label}
        rows={rows}
        placeholder={draft.format === 'null' ? 'null' : undefined}
        value={draft.format === 'null' ? '' : draft.text}
        onChange={(text) => onChange({ ...draft, format, text: withLineEndsOf(draft.text, text) })}
      />
      <div className="stack compact">
        <Select
          label={t('{field} format', { field: label })}
          options={hasRegistry ? { ...formats, schema: t('JSON with a schema') } : formats}
          value={draft.format}
          onChange={(format) => onChange({ ...draft, format })}
        />
        {draft.format === 'schema' && <SchemaChoice draft={draft} onChange={onChange} />}
      </div>
    </div>
  );
}

function HeadersEditor({ headers, onChange }: { headers: HeaderDraft[]; onChange: (headers: HeaderDraft[]) => void }) {
  return headers.map((header, index) => {
    const edit = (changes: Partial<HeaderDraft>) => onChange(headers.with(index, { ...header, ...changes }));
    const { format, text, truncated } = header.value;
    return (
      <div key={index} className="row bottom">
        <Input label={t('Header key')} value={header.key} onChange={(key) => edit({ key })} />
        <div className="grow">
          <TextArea
            rows={Math.min(text.split('\n').length, 4)}
            label={format === 'hex' ? `${t('Header value')} (hex)` : t('Header value')}
            placeholder={format === 'null' ? 'null' : undefined}
            disabled={truncated}
            value={text}
            onChange={(typed) =>
              edit({ value: { format: format === 'hex' ? 'hex' : 'text', text: withLineEndsOf(text, typed) } })
            }
          />
        </div>
        <button
          type="button"
          className="quiet"
          aria-label={t('Remove')}
          onClick={() => onChange(headers.toSpliced(index, 1))}
        >
          <Icon name="close" />
        </button>
      </div>
    );
  });
}

function SchemaWarning({ schema, draft }: { schema: ReturnType<typeof useTopicSchema>; draft: Draft }) {
  const { subject, sample, error } = schema;
  if (draft.format === 'schema' || draft.format === 'null' || !(sample || error)) return null;
  return (
    <Notice>
      {sample
        ? t('This topic has the schema {subject}. Data without it can stop its consumers.', { subject })
        : `${t('Whether this topic has a schema is unknown.')} ${error?.message}`}
    </Notice>
  );
}

/** With a `source`, it edits and resends that record. */
export function ProduceDialog({ topic, source }: { topic: string; source?: KafkaRecord }) {
  const [initial] = useState(() => recordDraft(topic, source));
  const [draft, setDraft] = useState(initial);
  const [chosenPartition, setPartition] = useState('');
  const keySchema = useTopicSchema(`${topic}-key`);
  const valueSchema = useTopicSchema(`${topic}-value`);
  // A sample never replaces what the user has typed.
  const key = (!source && draft.key === initial.key && keySchema.sample) || draft.key;
  const value = (!source && draft.value === initial.value && valueSchema.sample) || draft.value;
  const { headers } = draft;
  const hasAllHeaders = !source || source.headers.length === source.headerCount;
  const keptPartition = source && isSame(initial.key, key) ? String(source.partition) : undefined;

  const request = (partition?: number) => {
    if (source) {
      const path = at({ topic, partition: source.partition, offset: source.offset });
      const edits = { partition, ...editsOf(initial, draft) };
      return change.POST('/topics/{topic}/records/{partition}/{offset}/resend', { ...path, body: edits });
    }
    const record = {
      partition,
      key: fieldOf(key),
      value: fieldOf(value),
      headers: headers.map((header) => ({ key: header.key, value: fieldOf(header.value) })),
    };
    return change.POST('/topics/{topic}/records', { ...at({ topic }), body: record });
  };
  return (
    <ChangeDialog
      title={t('Produce to {topic}', { topic })}
      submitLabel={t('Send')}
      size="wide"
      disabled={keySchema.isPending || valueSchema.isPending}
      requests={() => [request(parseIds(chosenPartition)?.[0])]}
      onDone={describePosition}
    >
      {source && <p className="muted">{t('What you do not edit is sent unchanged.')}</p>}
      <FieldEditor label={t('Key')} rows={1} draft={key} onChange={(key) => setDraft({ ...draft, key })} />
      <SchemaWarning schema={keySchema} draft={key} />
      <FieldEditor label={t('Value')} rows={11} draft={value} onChange={(value) => setDraft({ ...draft, value })} />
      <SchemaWarning schema={valueSchema} draft={value} />
      {hasAllHeaders ? (
        <HeadersEditor headers={headers} onChange={(headers) => setDraft({ ...draft, headers })} />
      ) : (
        <p>{t('{field}: too large to edit here, and sent unchanged.', { field: t('Headers') })}</p>
      )}
      <div className="row bottom">
        <IntegerInput
          label={t('Partition')}
          placeholder={keptPartition ?? t('By key')}
          value={chosenPartition}
          onChange={setPartition}
        />
        <button
          type="button"
          disabled={!hasAllHeaders}
          onClick={() => setDraft({ ...draft, headers: [...headers, { key: '', value: BLANK }] })}
        >
          {t('Add header')}
        </button>
      </div>
    </ChangeDialog>
  );
}

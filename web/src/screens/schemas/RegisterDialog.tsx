import { useMutation } from '@tanstack/react-query';
import { change } from '../../api/changes';
import { api, at, body } from '../../api/client';
import type { NewSchema, SchemaReference, SchemaVersion } from '../../api/types';
import { ChangeDialog } from '../../components/ChangeDialog';
import { Input, Select, TextArea } from '../../components/Inputs';
import { ErrorNotice, Notice } from '../../components/States';
import { t } from '../../i18n';
import { isJson, prettyJson } from '../../lib/json';
import { goTo, href } from '../../lib/location';
import { useFields } from '../../lib/useFields';

function parseReferences(text: string): SchemaReference[] {
  const references: unknown = isJson(text) && JSON.parse(text);
  const isValid = (one: Partial<SchemaReference> | null) => one?.name && one.subject && Number.isInteger(one.version);
  if (Array.isArray(references) && references.every(isValid)) return references as SchemaReference[];
  throw new Error(t('References must be a JSON array of objects with a name, a subject and a version.'));
}

/** Registers a new subject, or a new version that starts as a copy of `base`. */
export function RegisterDialog({ base, isLatest }: { base?: SchemaVersion; isLatest?: boolean }) {
  const [form, field] = useFields({
    subject: base?.subject ?? '',
    schemaType: base?.schemaType ?? 'AVRO',
    schema: prettyJson(base?.schema ?? ''),
    references: base?.references?.length ? JSON.stringify(base.references) : '',
  });
  const subject = base?.subject ?? form.subject.trim();
  const path = at({ subject });
  const schemaOf = ({ schema, schemaType, references }: typeof form): NewSchema => ({
    schema,
    schemaType,
    references: parseReferences(references.trim() || '[]'),
  });
  const check = useMutation({
    mutationFn: async (checked: typeof form) =>
      body(
        api.POST('/registry/compatibility/subjects/{subject}/versions', {
          params: { ...path.params, query: { verbose: true } },
          body: schemaOf(checked),
        }),
      ),
  });
  const requests = () => [change.POST('/registry/subjects/{subject}/versions', { ...path, body: schemaOf(form) })];
  const onDone = ({ id }: { id: number }) => {
    goTo(href(['schemas', subject]));
    return t('Registered with id {id}', { id });
  };
  const result = check.variables === form ? check.data : undefined;
  return (
    <ChangeDialog
      title={t('Register schema')}
      submitLabel={t('Register')}
      size="wide"
      requests={requests}
      onDone={onDone}
      seen={base && !isLatest ? undefined : { schema: base?.schema }}
    >
      <div className="fields">
        <Input label={t('Subject')} placeholder="orders-value" {...field('subject')} disabled={!!base} required />
        <Select label={t('Type')} options={['AVRO', 'JSON', 'PROTOBUF']} {...field('schemaType')} />
      </div>
      <TextArea label={t('Schema')} rows={15} {...field('schema')} required />
      <div className="row bottom">
        <div className="grow">
          <Input
            label={t('References')}
            placeholder='[{"name": "…", "subject": "…", "version": 1}]'
            {...field('references')}
          />
        </div>
        <button
          type="button"
          disabled={!form.subject || !form.schema || check.isPending}
          onClick={() => check.mutate(form)}
        >
          {t('Check compatibility')}
        </button>
      </div>
      <ErrorNotice error={check.variables === form ? check.error : null} />
      {result && (
        <Notice tone={result.is_compatible ? 'good' : 'critical'}>
          <strong>{result.is_compatible ? t('The schema is compatible.') : t('The schema is not compatible.')}</strong>
          <div className="lines">{result.messages?.join('\n')}</div>
        </Notice>
      )}
    </ChangeDialog>
  );
}

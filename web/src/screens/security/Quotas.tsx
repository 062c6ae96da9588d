import { useState } from 'react';
import { change } from '../../api/changes';
import { api } from '../../api/client';
import { useApi } from '../../api/queries';
import type { Quota } from '../../api/types';
import { ChangeDialog } from '../../components/ChangeDialog';
import { Action } from '../../components/Dialog';
import { Input, Select } from '../../components/Inputs';
import { Card } from '../../components/Page';
import { Empty, Loaded } from '../../components/States';
import { actionsColumn, Table, textColumn } from '../../components/Table';
import { t } from '../../i18n';
import { readable, unitHint, withoutUnit, withUnit } from '../../lib/units';

const CLIENT_QUOTAS = ['producer_byte_rate', 'consumer_byte_rate', 'request_percentage', 'controller_mutation_rate'];
const IP_QUOTAS = ['connection_creation_rate'];
const ENTITY_TYPES = ['user', 'client-id', 'user + client-id', 'ip'];

const describeEntity = ({ entity }: Quota) =>
  Object.entries(entity)
    .map(([type, name]) => `${type}=${name ?? '<default>'}`)
    .join(', ');
const mapKeys = (keys: string[], value: (key: string) => string | null) =>
  Object.fromEntries(keys.map((key) => [key, value(key)]));

function QuotaDialog({ existing }: { existing?: Quota }) {
  const [kind, setKind] = useState('user');
  const [names, setNames] = useState<Quota['entity']>({});
  const [initial] = useState(() =>
    mapKeys(Object.keys(existing?.values ?? {}), (key) => withUnit(key, existing?.values[key] ?? '')),
  );
  const [values, setValues] = useState(initial);
  const entity = existing?.entity ?? mapKeys(kind.split(' + '), (type) => names[type]?.trim() || null);
  const keys = 'ip' in entity ? IP_QUOTAS : CLIENT_QUOTAS;
  // Only what was edited, so that the entity's other quotas stay as they are.
  const changed = keys.filter((key) => (values[key] ?? '') !== (initial[key] ?? ''));
  const valueOf = (key: string) => (values[key]?.trim() ? withoutUnit(key, values[key].trim()) : null);
  const requests = () => [change.PUT('/quotas', { body: { entity, values: mapKeys(changed, valueOf) } })];
  return (
    <ChangeDialog
      title={existing ? describeEntity(existing) : t('Set quota')}
      disabled={changed.length === 0}
      requests={requests}
      seen={existing?.values ?? {}}
    >
      {!existing && (
        <div className="fields">
          <Select label={t('Applies to')} options={ENTITY_TYPES} value={kind} onChange={setKind} />
          {Object.keys(entity).map((type) => (
            <Input
              key={type}
              label={type}
              placeholder="<default>"
              value={names[type] ?? ''}
              onChange={(name) => setNames({ ...names, [type]: name })}
            />
          ))}
        </div>
      )}
      {keys.map((key) => (
        <Input
          key={key}
          label={key}
          placeholder={t('unlimited')}
          hint={unitHint(key)}
          value={values[key] ?? ''}
          onChange={(value) => setValues({ ...values, [key]: value })}
        />
      ))}
    </ChangeDialog>
  );
}

function QuotaActions({ quota }: { quota: Quota }) {
  const remove = change.PUT('/quotas', {
    body: { entity: quota.entity, values: mapKeys(Object.keys(quota.values), () => null) },
  });
  return (
    <>
      <Action right="configureCluster" label={t('Edit')} className="link">
        <QuotaDialog existing={quota} />
      </Action>
      <Action right="configureCluster" label={t('Delete')} className="link danger">
        <ChangeDialog title={describeEntity(quota)} submitLabel={t('Delete')} requests={() => [remove]} previewAtOnce />
      </Action>
    </>
  );
}

export function Quotas() {
  const create = (
    <Action right="configureCluster" label={t('Set quota')} className="primary">
      <QuotaDialog />
    </Action>
  );
  return (
    <Loaded query={useApi(['quotas'], () => api.GET('/quotas'))}>
      {({ quotas }) => (
        <Card title={t('Quotas')} actions={create}>
          <Table<Quota>
            rows={quotas}
            rowId={describeEntity}
            empty={<Empty title={t('No quotas yet')}>{t('Set one to limit a user, a client or an address.')}</Empty>}
            columns={[
              textColumn(t('Applies to'), describeEntity),
              ...[...new Set(quotas.flatMap(({ values }) => Object.keys(values)))].map((key) =>
                textColumn<Quota>(key, ({ values }) => readable(key, values[key]) ?? values[key]),
              ),
              actionsColumn((quota) => <QuotaActions quota={quota} />),
            ]}
          />
        </Card>
      )}
    </Loaded>
  );
}

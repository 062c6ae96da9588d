// The settings of a topic, a broker, all brokers or a group.
import { useMemo, useState } from 'react';
import { change, type ChangeRequest } from '../api/changes';
import { api, at } from '../api/client';
import { useApi } from '../api/queries';
import type { Config, ConfigChanges, ConfigList, Right } from '../api/types';
import { t, type Text } from '../i18n';
import { UNKNOWN } from '../lib/format';
import { parseSettings } from '../lib/properties';
import { readable, unitHint, withoutUnit, withUnit } from '../lib/units';
import { Badge } from './Badge';
import { ChangeDialog } from './ChangeDialog';
import { Action } from './Dialog';
import { FilterBar, FlagFilter, NoMatch, useFiltered, useFlag } from './Filter';
import { Input, Select, TextArea } from './Inputs';
import { Card } from './Page';
import { Empty, Loaded } from './States';
import { actionsColumn, Table, textColumn } from './Table';

/** The kinds are also the sources of the values that are set on such a resource. */
type Kind = 'topic' | 'broker' | 'cluster' | 'group';

interface Resource {
  read: () => Promise<{ data?: ConfigList }>;
  write: (body: ConfigChanges) => ChangeRequest;
}

const RESOURCES: Record<Kind, (name: string) => Resource> = {
  topic: (topic) => ({
    read: () => api.GET('/topics/{topic}/configs', at({ topic })),
    write: (body) => change.PATCH('/topics/{topic}/configs', { ...at({ topic }), body }),
  }),
  broker: (broker) => ({
    read: () => api.GET('/brokers/{broker}/configs', at({ broker })),
    write: (body) => change.PATCH('/brokers/{broker}/configs', { ...at({ broker }), body }),
  }),
  cluster: () => ({
    read: () => api.GET('/broker-defaults/configs'),
    write: (body) => change.PATCH('/broker-defaults/configs', { body }),
  }),
  group: (group) => ({
    read: () => api.GET('/groups/{group}/configs', at({ group })),
    write: (body) => change.PATCH('/groups/{group}/configs', { ...at({ group }), body }),
  }),
};

const RIGHTS: Record<Kind, Right> = {
  topic: 'configureTopics',
  broker: 'configureCluster',
  cluster: 'configureCluster',
  group: 'configureGroups',
};

const SOURCES: Record<string, Text> = {
  topic: 'Topic',
  broker: 'Broker',
  cluster: 'Cluster default',
  group: 'Group',
  file: 'Properties file',
  default: 'Default',
};
const sourceLabel = (source: string) => (SOURCES[source] ? t(SOURCES[source]) : source);

/** Apache Kafka's descriptions contain HTML tags. */
const descriptionOf = ({ documentation }: Config) => documentation?.replace(/<\/?[a-z][^>]*>/g, '');

/** The value that is set on the resource itself, as a preview shows it. */
const ownValue = ({ name, value, source, sensitive }: Config, kind: Kind) => ({
  [name]: source !== kind ? null : sensitive ? '[hidden]' : value,
});

function EditDialog({ config, kind, resource }: { config: Config; kind: Kind; resource: Resource }) {
  const [value, setValue] = useState(withUnit(config.name, config.value ?? ''));
  const input = { label: t('Value'), value, onChange: setValue, hint: unitHint(config.name) };
  const requests = () => [resource.write({ configs: { [config.name]: withoutUnit(config.name, value) } })];
  return (
    <ChangeDialog title={config.name} requests={requests} seen={ownValue(config, kind)}>
      {config.documentation && <p className="muted">{descriptionOf(config)}</p>}
      {config.type === 'boolean' ? (
        <Select {...input} options={['true', 'false']} />
      ) : (
        <Input
          {...input}
          type={config.sensitive ? 'password' : 'text'}
          required={config.sensitive}
          autoComplete={config.sensitive ? 'new-password' : 'off'}
        />
      )}
      {config.synonyms.map(({ name, value, source }) => (
        <small key={name + source}>
          {sourceLabel(source)}: <code>{`${name}=${value ?? ''}`}</code>
        </small>
      ))}
    </ChangeDialog>
  );
}

function AddDialog({ resource }: { resource: Resource }) {
  const [text, setText] = useState('');
  return (
    <ChangeDialog title={t('Change settings')} requests={() => [resource.write({ configs: parseSettings(text) })]}>
      <TextArea
        label={t('Settings')}
        hint={t('One name=value on each line, such as retention.ms=7d')}
        value={text}
        onChange={setText}
        required
      />
    </ChangeDialog>
  );
}

function Value({ config }: { config: Config }) {
  const { name, value, sensitive } = config;
  const description = descriptionOf(config);
  return (
    <>
      <span title={value ?? undefined}>
        <code>{sensitive && config.source !== 'default' ? '••••••' : (value ?? UNKNOWN)}</code>{' '}
        <span className="muted">{readable(name, value)}</span>
      </span>
      {description && (
        <small className="description" title={description}>
          {description}
        </small>
      )}
    </>
  );
}

const searchText = ({ name, value }: Config) => `${name} ${value ?? ''}`;

function ConfigTable({ configs, kind, resource }: { configs: Config[]; kind: Kind; resource: Resource }) {
  const onlyChanged = useFlag('changed');
  const ordered = useMemo(() => {
    const changed = configs.filter(({ source }) => source !== 'default');
    return onlyChanged ? changed : [...changed, ...configs.filter(({ source }) => source === 'default')];
  }, [configs, onlyChanged]);
  return (
    <Card>
      <FilterBar label={t('Search settings')}>
        <FlagFilter name="changed" label={t('Hide defaults')} />
        <span className="actions">
          <Action right={RIGHTS[kind]} label={t('Change settings')}>
            <AddDialog resource={resource} />
          </Action>
        </span>
      </FilterBar>
      <Table<Config>
        rows={useFiltered(ordered, searchText)}
        rowId={({ name }) => name}
        empty={configs.length > 0 ? <NoMatch /> : <Empty title={t('No settings are set here')} />}
        columns={[
          textColumn(t('Name'), ({ name }) => name),
          {
            title: t('Value'),
            kind: 'fill',
            cell: (config) => <Value config={config} />,
          },
          textColumn(
            t('Source'),
            ({ source }) => source,
            ({ source }) => <Badge tone={source === kind ? 'good' : 'neutral'}>{sourceLabel(source)}</Badge>,
          ),
          actionsColumn((config) => (
            <>
              {config.source === kind && (
                <Action right={RIGHTS[kind]} label={t('Reset')} className="link">
                  <ChangeDialog
                    title={config.name}
                    submitLabel={t('Reset')}
                    requests={() => [resource.write({ configs: { [config.name]: null } })]}
                    previewAtOnce
                  >
                    <p>{t('The value is removed, and the default applies again.')}</p>
                  </ChangeDialog>
                </Action>
              )}
              {!config.readOnly && (
                <Action right={RIGHTS[kind]} label={t('Edit')} className="link">
                  <EditDialog config={config} kind={kind} resource={resource} />
                </Action>
              )}
            </>
          )),
        ]}
      />
    </Card>
  );
}

export function Configs({ kind, name = '' }: { kind: Kind; name?: string }) {
  const resource = RESOURCES[kind](name);
  const query = useApi(['configs', kind, name], resource.read);
  return (
    <Loaded query={query}>{({ configs }) => <ConfigTable configs={configs} kind={kind} resource={resource} />}</Loaded>
  );
}

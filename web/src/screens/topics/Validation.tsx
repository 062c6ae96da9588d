// A topic's schema validation settings.
import { useState } from 'react';
import { change } from '../../api/changes';
import { api, at } from '../../api/client';
import { useApi } from '../../api/queries';
import type { Config } from '../../api/types';
import { ChangeDialog } from '../../components/ChangeDialog';
import { Action } from '../../components/Dialog';
import { Select } from '../../components/Inputs';
import { Card, Stat } from '../../components/Page';
import { Loaded } from '../../components/States';
import { t } from '../../i18n';

/** Brokers list these settings only if they are set. The first option is the default. */
function validationSettings(configs: Config[]) {
  const onOff = { false: t('Off'), true: t('On') };
  const strategies = Object.fromEntries(
    ['TopicNameStrategy', 'RecordNameStrategy', 'TopicRecordNameStrategy'].map((name) => [
      `io.confluent.kafka.serializers.subject.${name}`,
      name,
    ]),
  );
  const settings: [name: string, label: string, options: Record<string, string>][] = [
    ['confluent.value.schema.validation', t('Values need a schema'), onOff],
    ['confluent.key.schema.validation', t('Keys need a schema'), onOff],
    ['schema.validation.payload', t('Data must match its schema'), onOff],
    ['schema.validation.mode', t('Invalid records'), { reject: t('Reject'), count: t('Store and count') }],
    ['confluent.value.subject.name.strategy', t('Subject of values'), strategies],
    ['confluent.key.subject.name.strategy', t('Subject of keys'), strategies],
  ];
  return settings.map(([name, label, options]) => {
    const config = configs.find((config) => config.name === name);
    const value = config?.value ?? Object.keys(options)[0] ?? '';
    return {
      name,
      label,
      value,
      own: config?.source === 'topic' ? config.value : null,
      options: { [value]: value, ...options },
    };
  });
}

function ValidationDialog({ topic, settings }: { topic: string; settings: ReturnType<typeof validationSettings> }) {
  const [configs, setConfigs] = useState<Record<string, string>>({});
  const requests = () => [change.PATCH('/topics/{topic}/configs', { ...at({ topic }), body: { configs } })];
  return (
    <ChangeDialog
      title={t('Change validation')}
      disabled={Object.keys(configs).length === 0}
      requests={requests}
      seen={Object.fromEntries(settings.map(({ name, own }) => [name, own]))}
    >
      {settings.map(({ name, label, value, options }) => (
        <Select
          key={name}
          label={label}
          hint={name}
          options={options}
          value={configs[name] ?? value}
          onChange={(chosen) => setConfigs({ ...configs, [name]: chosen })}
        />
      ))}
    </ChangeDialog>
  );
}

export function Validation({ topic }: { topic: string }) {
  return (
    <Loaded query={useApi(['validation', topic], () => api.GET('/topics/{topic}/configs', at({ topic })))}>
      {({ configs }) => {
        const settings = validationSettings(configs);
        const action = (
          <Action right="configureTopics" label={t('Change validation')}>
            <ValidationDialog topic={topic} settings={settings} />
          </Action>
        );
        return (
          <Card title={t('Schema validation')} actions={action}>
            <dl className="stats">
              {settings.map(({ name, label, value, options }) => (
                <Stat key={name} label={label} hint={name}>
                  {options[value]}
                </Stat>
              ))}
            </dl>
          </Card>
        );
      }}
    </Loaded>
  );
}

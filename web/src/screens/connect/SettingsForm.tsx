// A form built from the settings that a connector plug-in declares.
import { useState } from 'react';
import { api, at } from '../../api/client';
import { useApi } from '../../api/queries';
import type { Settings } from '../../api/types';
import { Input, Select, TextArea } from '../../components/Inputs';
import { Loaded } from '../../components/States';
import { t } from '../../i18n';
import { converterSettings, type Setting } from './converterSettings';

/** Not every worker lists the settings of the framework with those of a plug-in. */
const FRAMEWORK_SETTINGS = ['tasks.max'];

/** What a first use needs although it has a default: the login, what to copy, and where to. */
const FIRST_USE_SETTINGS = [
  /^(connection|database)\.(user(name)?|password|port)$/,
  /^(table\.whitelist|table\.include\.list|(incrementing|timestamp)\.column\.name|topic\.prefix)$/,
  /^(table\.name\.format|insert\.mode|(pk|primary\.key)\.(mode|fields)|auto\.create|schema\.evolution)$/,
  /^(s3\.region|store\.url|aws\.access\.key\.id|aws\.secret\.access\.key)$/,
  /^(file|topics?|quickstart|key\.ignore|program\.arguments|(source|target)\.cluster\.(alias|bootstrap\.servers))$/,
];

const deadLetterSettings = (): Setting[] => [
  {
    name: 'errors.tolerance',
    default_value: 'none',
    suggestions: ['none', 'all'],
    documentation: t('With all, a record that fails is skipped, and the task goes on.'),
  },
  {
    name: 'errors.deadletterqueue.topic.name',
    documentation: t('The topic that keeps the skipped records. Without it they are lost.'),
  },
  { name: 'errors.deadletterqueue.topic.replication.factor', default_value: '3' },
  {
    name: 'errors.deadletterqueue.context.headers.enable',
    type: 'BOOLEAN',
    documentation: t('Whether headers name the original topic and the error.'),
  },
];

const HIDDEN = '[hidden]';

function SettingInput(props: { setting: Setting; value: string; error?: string; onChange: (value: string) => void }) {
  const { name, type, required, default_value: defaultValue, documentation, suggestions } = props.setting;
  // An empty field keeps a stored secret. The mask is never shown as its text, so it cannot be edited into a new value.
  const [hasSecret] = useState(props.value === HIDDEN);
  const input = {
    label: required ? `${name} *` : name,
    value: props.value,
    onChange: props.onChange,
    hint: props.error ? (
      <span className="invalid">{props.error}</span>
    ) : (
      documentation && (
        <span className="clamp" title={documentation}>
          {documentation}
        </span>
      )
    ),
  };
  if (hasSecret) {
    return (
      <Input
        {...input}
        type="password"
        autoComplete="new-password"
        placeholder={t('Unchanged')}
        value={props.value === HIDDEN ? '' : props.value}
        onChange={(value) => props.onChange(value || HIDDEN)}
      />
    );
  }
  if (type === 'BOOLEAN') {
    const unset = defaultValue ? `${t('Default')} (${defaultValue})` : t('Default');
    return <Select {...input} options={{ '': unset, true: 'true', false: 'false' }} />;
  }
  if (suggestions) {
    return (
      <>
        <Input {...input} list={`${name}-suggestions`} placeholder={defaultValue ?? undefined} />
        <datalist id={`${name}-suggestions`}>
          {suggestions.map((value) => (
            <option key={value} value={value} />
          ))}
        </datalist>
      </>
    );
  }
  if (props.value.includes('\n')) return <TextArea {...input} />;
  return <Input {...input} type={type === 'PASSWORD' ? 'password' : 'text'} placeholder={defaultValue ?? undefined} />;
}

interface SettingsFormProps {
  plugin: string;
  config: Settings;
  errors: Record<string, string>;
  onChange: (config: Settings) => void;
}

export function SettingsForm({ plugin, config, errors, onChange }: SettingsFormProps) {
  const query = useApi(
    ['plugin', plugin],
    () => api.GET('/connect/connector-plugins/{plugin}/config', at({ plugin })),
    {
      refetchInterval: false,
    },
  );
  // Inputs must not change places while the user types.
  const [initiallySet] = useState(Object.keys(config));
  const isSink = /sink/i.test(plugin);
  const prominent = [...initiallySet, ...(isSink ? ['topics'] : [])];
  const isProminent = ({ name, required, importance }: Setting) =>
    required ||
    (importance === 'HIGH' && !name.includes('ssl.')) ||
    prominent.includes(name) ||
    FIRST_USE_SETTINGS.some((pattern) => pattern.test(name));

  const set = (name: string, value: string) =>
    onChange(
      Object.fromEntries(Object.entries({ ...config, [name]: value }).filter(([key, text]) => key !== name || text)),
    );
  const inputs = (settings: Setting[]) => (
    <div className="settings">
      {settings.map((setting) => (
        <SettingInput
          key={setting.name}
          setting={setting}
          value={config[setting.name] ?? ''}
          error={errors[setting.name]}
          onChange={(value) => set(setting.name, value)}
        />
      ))}
    </div>
  );
  return (
    <Loaded query={query}>
      {(declared) => {
        const byName = new Map<string, Setting>(declared.map((setting) => [setting.name, setting]));
        for (const name of [...prominent, ...FRAMEWORK_SETTINGS]) if (!byName.has(name)) byName.set(name, { name });
        const keyConverter = converterSettings('key.converter', config);
        const valueConverter = converterSettings('value.converter', config);
        const deadLetters = isSink ? deadLetterSettings() : [];
        for (const { name } of [...keyConverter, ...valueConverter, ...deadLetters]) byName.delete(name);
        const settings = [...byName.values()].filter(({ name }) => name !== 'name' && name !== 'connector.class');
        return (
          <>
            {inputs(settings.filter(isProminent))}
            <h2>{t('Converters')}</h2>
            {inputs(keyConverter)}
            {inputs(valueConverter)}
            {isSink && <h2>{t('Dead letters')}</h2>}
            {isSink && inputs(deadLetters)}
            <details>
              <summary>{t('Other settings')}</summary>
              {inputs(settings.filter((setting) => !isProminent(setting)))}
            </details>
          </>
        );
      }}
    </Loaded>
  );
}

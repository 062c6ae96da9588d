import { useState } from 'react';
import { change } from '../../api/changes';
import { api, at, body } from '../../api/client';
import { useApi } from '../../api/queries';
import type { ConnectorInfo, Settings } from '../../api/types';
import { ChangeDialog } from '../../components/ChangeDialog';
import { Checkbox, Input, Select, TextArea } from '../../components/Inputs';
import { ErrorNotice } from '../../components/States';
import { t } from '../../i18n';
import { isJson, tokenize } from '../../lib/json';
import { goTo, href } from '../../lib/location';
import { SettingsForm } from './SettingsForm';

export const shortClassName = (name: string) => name.slice(name.lastIndexOf('.') + 1);

const isObject = (value: unknown): value is Record<string, unknown> =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

/**
 * The settings themselves, or {"name", "config"} as Connect's REST API takes and returns it. Connect takes every value
 * as a string. Quoting before parsing keeps all digits of a number.
 */
function parseJsonSettings(json: string): Settings | undefined {
  if (!isJson(json)) return undefined;
  const quoted = tokenize(json).map((token) => (/^[-\w]/.test(token) && token !== 'null' ? `"${token}"` : token));
  const root: unknown = JSON.parse(quoted.join(''));
  if (!isObject(root)) return undefined;
  const settings = isObject(root.config) ? { ...root.config, ...('name' in root && { name: root.name }) } : root;
  return Object.values(settings).every((value) => typeof value === 'string') ? (settings as Settings) : undefined;
}

/** The messages for each setting that the worker rejects. */
async function validate(config: Settings): Promise<Record<string, string>> {
  const plugin = config['connector.class'] ?? '';
  const { configs } = await body(
    api.PUT('/connect/connector-plugins/{plugin}/config/validate', { ...at({ plugin }), body: config }),
  );
  return Object.fromEntries(
    configs.flatMap(({ value }) => (value?.errors.length ? [[value.name, value.errors.join(' ')]] : [])),
  );
}

export function ConnectorDialog({ existing }: { existing?: ConnectorInfo }) {
  const [config, setConfig] = useState<Settings>(existing?.config ?? {});
  const [json, setJson] = useState<string>();
  const [errors, setErrors] = useState<Record<string, string>>({});
  const plugins = useApi(['plugins'], () => api.GET('/connect/connector-plugins'), { refetchInterval: false });
  const { name = '', 'connector.class': plugin = '' } = config;
  const isJsonValid = json === undefined || parseJsonSettings(json) !== undefined;

  const editJson = (text: string) => {
    setJson(text);
    setConfig(parseJsonSettings(text) ?? config);
  };
  const wanted = { ...config, name: existing?.name ?? name };
  const requests = () => {
    if (!existing) return [change.POST('/connect/connectors', { body: { name, config: wanted } })];
    if (name && name !== existing.name) throw new Error(t('The name of a connector cannot be changed.'));
    return [change.PUT('/connect/connectors/{name}/config', { ...at({ name: existing.name }), body: wanted })];
  };
  const check = async () => {
    const found = await validate(wanted);
    setErrors(found);
    const messages = Object.entries(found).map(([setting, message]) => `${setting}: ${message}`);
    if (messages.length > 0) throw new Error(messages.join('\n'));
  };
  const choices = Object.fromEntries(
    (plugins.data ?? []).map((one) => [one.class, `${shortClassName(one.class)} (${one.class})`]),
  );

  return (
    <ChangeDialog
      title={existing ? t('Edit connector') : t('Create connector')}
      size="wide"
      disabled={!plugin || !isJsonValid}
      requests={requests}
      seen={existing?.config}
      check={check}
      onDone={() => (existing ? undefined : goTo(href(['connect', name])))}
    >
      <ErrorNotice error={plugins.error} />
      {json === undefined ? (
        <>
          <div className="settings">
            <Input
              label={t('Name')}
              value={name}
              onChange={(name) => setConfig({ ...config, name })}
              disabled={!!existing}
              required
            />
            <Select
              label={t('Plug-in')}
              options={{ [plugin]: plugin || t('Choose…'), ...choices }}
              value={plugin}
              onChange={(chosen) => setConfig({ ...config, 'connector.class': chosen })}
            />
          </div>
          {plugin && <SettingsForm key={plugin} plugin={plugin} config={config} errors={errors} onChange={setConfig} />}
        </>
      ) : (
        <TextArea
          label={t('Settings')}
          hint={
            !isJsonValid && <span className="invalid">{t('This must be one JSON object of names and values.')}</span>
          }
          rows={18}
          value={json}
          onChange={editJson}
        />
      )}
      <Checkbox
        label={t('Edit as JSON')}
        value={json !== undefined}
        onChange={(isOn) => setJson(isOn ? JSON.stringify(config, null, 2) : undefined)}
      />
    </ChangeDialog>
  );
}

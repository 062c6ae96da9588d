// Offsets may hold 64-bit integers, so they stay JSON text from the response to the request.
import { useState } from 'react';
import { change } from '../../api/changes';
import { api, at } from '../../api/client';
import { useApi } from '../../api/queries';
import { Code } from '../../components/Code';
import { ChangeDialog } from '../../components/ChangeDialog';
import { Action } from '../../components/Dialog';
import { TextArea } from '../../components/Inputs';
import { Card } from '../../components/Page';
import { Loaded } from '../../components/States';
import { t } from '../../i18n';
import { isJson, prettyJson } from '../../lib/json';

const ROUTE = '/connect/connectors/{name}/offsets';

function EditDialog({ name, offsets }: { name: string; offsets: string }) {
  const [text, setText] = useState(() => prettyJson(offsets));
  const requests = () => {
    if (!isJson(text)) throw new Error(t('The offsets are not valid JSON.'));
    return [change.PATCH(ROUTE, { ...at({ name }), body: text as never, bodySerializer: String })];
  };
  return (
    <ChangeDialog title={t('Edit offsets')} size="wide" requests={requests} seen={{ offsets }}>
      <TextArea label={t('Offsets')} rows={16} value={text} onChange={setText} required />
    </ChangeDialog>
  );
}

export function ConnectorOffsets({ name, isStopped }: { name: string; isStopped: boolean }) {
  const query = useApi(['connector offsets', name], () => api.GET(ROUTE, { ...at({ name }), parseAs: 'text' }));
  const actions = (offsets: string) => (
    <>
      <Action right="administerServices" label={t('Edit offsets')} disabled={!isStopped}>
        <EditDialog name={name} offsets={offsets} />
      </Action>
      <Action right="administerServices" label={t('Reset offsets')} className="danger" disabled={!isStopped}>
        <ChangeDialog
          title={t('Reset offsets')}
          submitLabel={t('Reset')}
          requests={() => [change.DELETE(ROUTE, at({ name }))]}
          previewAtOnce
        />
      </Action>
    </>
  );
  return (
    <Loaded query={query}>
      {(offsets) => (
        <Card title={t('Offsets')} actions={actions(offsets)}>
          <Code text={offsets} />
          {!isStopped && <p className="note">{t('Stop the connector to change its offsets.')}</p>}
        </Card>
      )}
    </Loaded>
  );
}

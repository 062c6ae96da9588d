import type { ReactNode } from 'react';
import { change } from '../../api/changes';
import { api, at } from '../../api/client';
import { useApi, useChange } from '../../api/queries';
import type { ConnectState, ConnectorInfo, ConnectorStatus, Settings } from '../../api/types';
import { Badge, StateBadge } from '../../components/Badge';
import { Code } from '../../components/Code';
import { ChangeDialog } from '../../components/ChangeDialog';
import { Action, Writable } from '../../components/Dialog';
import { Card, NameLinks, Page, Tabs } from '../../components/Page';
import { Empty, ErrorNotice, Loaded, Notice } from '../../components/States';
import { actionsColumn, numberColumn, Table, textColumn } from '../../components/Table';
import { toast } from '../../components/Toasts';
import { t } from '../../i18n';
import { formatBytes, UNKNOWN } from '../../lib/format';
import { goTo, href } from '../../lib/location';
import { formatAge, formatDuration } from '../../lib/time';
import { Records } from '../records/Records';
import { ConnectorDialog } from './ConnectorDialog';
import { ConnectorOffsets } from './ConnectorOffsets';
import { isBlocked, stateOf } from './ConnectorsScreen';

/** Renders a button for a request that needs no confirmation. */
type Command = (label: string, request: () => Promise<unknown>, className?: string) => ReactNode;

const DEAD_LETTER_TOPIC = 'errors.deadletterqueue.topic.name';

function TaskHealth({ task: { state, progress } }: { task: ConnectState }) {
  if (state === 'FAILED' || state === 'PAUSED') return UNKNOWN;
  const since = progress?.stalled_since_ms;
  if (progress?.health === 'HEALTHY') return <Badge tone="good">{t('Healthy')}</Badge>;
  return (
    <span title={progress?.health_reason}>
      {isBlocked(progress) ? <Badge tone="critical">{t('Blocked')}</Badge> : <Badge>{t('Unknown')}</Badge>}
      {since !== undefined && ` ${formatAge(since)}`}
    </span>
  );
}

function Tasks({ status: { name, connector, tasks }, command }: { status: ConnectorStatus; command: Command }) {
  const used = useApi(['connector topics', name], () => api.GET('/connect/connectors/{name}/topics', at({ name })));
  const topics = used.data?.[name]?.topics ?? [];
  const hasProgress = tasks.some(({ progress }) => progress);
  const restart = (task: number) => api.POST('/connect/connectors/{name}/tasks/{task}/restart', at({ name, task }));
  return (
    <>
      {[connector, ...tasks].map(({ id, trace, progress }) => {
        const who = id === undefined ? t('Connector') : t('Task {id}', { id });
        const obstacle = progress?.waits_for ?? (isBlocked(progress) ? progress?.health_reason : undefined);
        const message = trace ?? [progress?.warning, obstacle].filter(Boolean).join('\n');
        return (
          message && (
            <Notice key={who} tone={trace ? 'critical' : 'warning'}>
              <strong>{who}</strong>
              <pre className="lines names">{message}</pre>
            </Notice>
          )
        );
      })}
      <Card title={t('Tasks')} actions={<NameLinks to="topics" names={topics} max={4} />}>
        <Table<ConnectState>
          rows={tasks}
          rowId={({ id }) => id ?? ''}
          empty={<Empty title={t('This connector has no tasks')} />}
          columns={[
            textColumn(t('Task'), ({ id }) => id),
            textColumn(
              t('State'),
              ({ state }) => state,
              ({ state }) => <StateBadge state={state} />,
            ),
            { title: t('Progress'), cell: (task) => <TaskHealth task={task} /> },
            textColumn(t('Worker'), (task) => task.worker_id),
            hasProgress && numberColumn(t('Records'), ({ progress }) => progress?.records),
            hasProgress && numberColumn(t('Records/min'), ({ progress }) => progress?.records_per_minute),
            hasProgress && numberColumn(t('Errors'), ({ progress }) => progress?.errors),
            hasProgress && numberColumn(t('Lag'), ({ progress }) => progress?.lag),
            tasks.some(({ progress }) => progress?.lag_ms !== undefined) &&
              numberColumn(
                t('Time lag'),
                ({ progress }) => progress?.lag_ms,
                ({ progress }) => formatDuration(progress?.lag_ms),
              ),
            tasks.some(({ progress }) => progress?.lag_bytes !== undefined) &&
              numberColumn(
                t('Lag in bytes'),
                ({ progress }) => progress?.lag_bytes,
                ({ progress }) => formatBytes(progress?.lag_bytes),
              ),
            hasProgress &&
              numberColumn(
                t('Last record'),
                ({ progress }) => progress?.last_record_ms,
                ({ progress }) => (progress?.last_record_ms ? formatAge(progress.last_record_ms) : UNKNOWN),
              ),
            actionsColumn(({ id = 0 }) => command(t('Restart task'), () => restart(id), 'link')),
          ]}
        />
      </Card>
    </>
  );
}

function DeadLetters({ config }: { config: Settings }) {
  const topic = config[DEAD_LETTER_TOPIC];
  if (topic) return <Records topic={topic} />;
  return (
    <Card>
      <Empty title={t('This connector has no dead letter queue')}>
        {t('Set errors.tolerance=all and {setting} to keep the records that fail.', { setting: DEAD_LETTER_TOPIC })}
      </Empty>
    </Card>
  );
}

function ConnectorActions({
  status,
  info,
  command,
}: {
  status: ConnectorStatus;
  info?: ConnectorInfo;
  command: Command;
}) {
  const path = at({ name: status.name });
  const { state } = status.connector;
  const restart = () =>
    api.POST('/connect/connectors/{name}/restart', { params: { ...path.params, query: { includeTasks: true } } });
  return (
    <>
      {state === 'PAUSED' || state === 'STOPPED'
        ? command(t('Resume'), () => api.PUT('/connect/connectors/{name}/resume', path))
        : command(t('Pause'), () => api.PUT('/connect/connectors/{name}/pause', path))}
      {state !== 'STOPPED' && command(t('Stop'), () => api.PUT('/connect/connectors/{name}/stop', path))}
      {command(t('Restart'), restart)}
      <Action right="administerServices" label={t('Edit')} disabled={!info}>
        <ConnectorDialog existing={info} />
      </Action>
      <Action right="administerServices" label={t('Delete connector')} className="danger">
        <ChangeDialog
          title={t('Delete connector')}
          submitLabel={t('Delete')}
          requests={() => [change.DELETE('/connect/connectors/{name}', path)]}
          previewAtOnce
          onDone={() => goTo(href(['connect']))}
        >
          <p>{t('Its topics and offsets are kept.')}</p>
        </ChangeDialog>
      </Action>
    </>
  );
}

export function ConnectorScreen({ name, tab }: { name: string; tab: string }) {
  const query = useApi(['connector status', name], () => api.GET('/connect/connectors/{name}/status', at({ name })), {
    refetchInterval: 2000,
  });
  const info = useApi(['connector', name], () => api.GET('/connect/connectors/{name}', at({ name })));
  const control = useChange((request: () => Promise<unknown>) => request());
  const command: Command = (label, request, className) => (
    <Writable right="operateServices">
      <button
        className={className}
        disabled={control.isPending}
        onClick={() => control.mutate(request, { onSuccess: () => toast(t('Done: {action}', { action: label })) })}
      >
        {label}
      </button>
    </Writable>
  );
  const status = query.data;
  return (
    <Page
      title={name}
      parent={['connect', t('Connect')]}
      badges={
        status && (
          <>
            <StateBadge state={stateOf(status)} />
            <Badge>{status.type}</Badge>
          </>
        )
      }
      actions={status && <ConnectorActions status={status} info={info.data} command={command} />}
    >
      <ErrorNotice error={control.error} />
      <Loaded query={query}>
        {(status) => (
          <Tabs
            base={['connect', name]}
            current={tab}
            tabs={{
              '': [t('Tasks'), <Tasks status={status} command={command} />],
              settings: [
                t('Settings'),
                <Loaded query={info}>
                  {({ config }) => (
                    <Card>
                      <Code text={JSON.stringify(config)} />
                    </Card>
                  )}
                </Loaded>,
              ],
              offsets: [
                t('Offsets'),
                <ConnectorOffsets name={name} isStopped={status.connector.state === 'STOPPED'} />,
              ],
              'dead-letters': status.type === 'sink' && [
                t('Dead letters'),
                <Loaded query={info}>{({ config }) => <DeadLetters config={config} />}</Loaded>,
              ],
            }}
          />
        )}
      </Loaded>
    </Page>
  );
}

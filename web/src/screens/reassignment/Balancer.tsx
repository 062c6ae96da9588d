import { change } from '../../api/changes';
import { api } from '../../api/client';
import { useApi } from '../../api/queries';
import type { BalancerBroker, BalancerCommand, BalancerLoad, BalancerMove, BalancerStatus } from '../../api/types';
import { Badge, Meter, type Tone } from '../../components/Badge';
import { ChangeDialog } from '../../components/ChangeDialog';
import { Action } from '../../components/Dialog';
import { Card, NameLink, Stat, Stats } from '../../components/Page';
import { Replicas } from '../../components/Replicas';
import { Empty, Loaded, Notice } from '../../components/States';
import { numberColumn, Table, textColumn } from '../../components/Table';
import { t, type Text } from '../../i18n';
import { formatByteRate, formatBytes, formatCount, UNKNOWN } from '../../lib/format';
import { formatDuration } from '../../lib/time';

const STATES: Record<BalancerStatus['state'], [Text, Tone]> = {
  balanced: ['Balanced', 'good'],
  limited: ['As balanced as possible', 'neutral'],
  unbalanced: ['Not balanced', 'warning'],
  moving: ['Moving', 'neutral'],
  paused: ['Paused', 'warning'],
  blocked: ['Blocked', 'critical'],
  unknown: ['Unknown', 'warning'],
};

function Command(props: { command: BalancerCommand['command']; label: string; className?: string; children: string }) {
  const { command, label, className, children } = props;
  return (
    <Action right="configureCluster" label={label} className={className}>
      <ChangeDialog
        title={label}
        submitLabel={label}
        requests={() => [change.POST('/balancer', { body: { command } })]}
        previewAtOnce={command === 'apply'}
      >
        <p>{children}</p>
      </ChangeDialog>
    </Action>
  );
}

function Commands({ status }: { status: BalancerStatus }) {
  const isActing = status.mode === 'auto' || status.request === 'apply';
  return (
    <>
      {!isActing && status.plannedMoves > 0 && (
        <Command command="apply" label={t('Apply the plan')} className="primary">
          {t('Moves: {count}. Data to copy: {bytes}. The moves are throttled.', {
            count: formatCount(status.plannedMoves),
            bytes: formatBytes(status.bytesLeft),
          })}
        </Command>
      )}
      {isActing && status.paused && (
        <Command command="resume" label={t('Resume')}>
          {t('The balancer starts moves again.')}
        </Command>
      )}
      {isActing && !status.paused && (
        <Command command="pause" label={t('Pause')}>
          {t('No more moves start. Running ones continue.')}
        </Command>
      )}
      {(status.runningMoves > 0 || status.request === 'apply') && (
        <Command command="cancel" label={t('Cancel the moves')} className="danger">
          {t('The partitions that the balancer is moving go back to their old replicas, and it pauses.')}
        </Command>
      )}
    </>
  );
}

function Brokers({ status }: { status: BalancerStatus }) {
  const largest = Math.max(1, ...status.brokers.flatMap(({ now, after }) => [now.bytes ?? 0, after.bytes ?? 0]));
  const bytes = (title: string, side: 'now' | 'after') =>
    numberColumn<BalancerBroker>(
      title,
      (broker) => broker[side].bytes,
      ({ [side]: load }) =>
        load.bytes === null ? UNKNOWN : <Meter share={load.bytes / largest} label={formatBytes(load.bytes)} />,
    );
  const change = (title: string, name: keyof BalancerLoad, unit = '') => {
    const text = (value: number | null) => (value === null ? UNKNOWN : formatCount(value) + unit);
    return numberColumn<BalancerBroker>(
      title,
      ({ now }) => now[name],
      ({ now, after }) => text(now[name]) + (now[name] === after[name] ? '' : ` → ${text(after[name])}`),
    );
  };
  return (
    <Table<BalancerBroker>
      rows={status.brokers}
      rowId={({ id }) => id}
      columns={[
        textColumn(
          t('Broker'),
          ({ id }) => id,
          ({ id }) => <NameLink to="brokers" name={id} />,
        ),
        status.brokers.some(({ rack }) => rack) && textColumn(t('Rack'), ({ rack }) => rack ?? ''),
        bytes(t('Size now'), 'now'),
        bytes(t('Size after the plan'), 'after'),
        change(t('Replicas'), 'replicas'),
        change(t('Leaders'), 'leaders'),
        change(t('Fullest disk'), 'diskPercent', '%'),
      ]}
    />
  );
}

function Moves({ moves }: { moves: BalancerMove[] }) {
  const replicas = ({ from, to }: BalancerMove) => (
    <Replicas
      ids={[...to, ...from.filter((id) => !to.includes(id))]}
      mark={(id) =>
        from.includes(id) ? !to.includes(id) && ['critical', t('Removed'), '−'] : ['good', t('Added'), '+']
      }
    />
  );
  const progress = ({ state, bytes, copiedBytes }: BalancerMove) => {
    if (state === 'stuck') return <Badge tone="critical">{t('Stuck')}</Badge>;
    if (state === 'planned') return <span className="muted">{t('Planned')}</span>;
    const share = bytes ? copiedBytes / bytes : 0;
    return <Meter share={share} label={`${Math.floor(share * 100)}%`} />;
  };
  const reason = (move: BalancerMove) => (
    <span className="lines">
      {[move.reason, ...move.disks.map(({ broker, path }) => `→ ${broker}:${path}`)].join(' ')}
      {move.stuckCause && <strong>{`\n${move.stuckCause}`}</strong>}
    </span>
  );
  return (
    <Table<BalancerMove>
      rows={moves}
      rowId={({ topic, partition, state }) => `${topic} ${partition} ${state}`}
      empty={<Empty title={t('No partitions are moving')} />}
      columns={[
        textColumn(
          t('Topic'),
          ({ topic }) => topic,
          ({ topic }) => <NameLink to="topics" name={topic} />,
        ),
        textColumn(t('Partition'), ({ partition }) => partition),
        { title: t('Replicas'), cell: replicas },
        textColumn(t('Reason'), (move) => move.reason, reason),
        numberColumn(
          t('Data to copy'),
          ({ bytes }) => bytes,
          ({ bytes }) => formatBytes(bytes),
        ),
        { title: t('Progress'), cell: progress },
      ]}
    />
  );
}

function Status({ status, isCurrent }: { status: BalancerStatus; isCurrent: boolean }) {
  const [label, tone] = STATES[isCurrent ? status.state : 'unknown'];
  const needsSummary = ['paused', 'blocked', 'unknown'].includes(status.state);
  const notes = [...status.issues, ...status.brokers.flatMap(({ note }) => note ?? [])];
  const lines = [...(needsSummary ? [status.summary] : []), ...notes.filter((note) => !status.summary.includes(note))];
  return (
    <>
      {!status.inController && (
        <Notice>{t('The controller has no balancer. Apply this plan with: dohle balance --apply')}</Notice>
      )}
      {lines.length > 0 && (
        <Notice tone={status.state === 'blocked' ? 'critical' : 'warning'}>
          {lines.map((line) => (
            <div key={line}>{line}</div>
          ))}
        </Notice>
      )}
      <Stats>
        <Stat label={t('State')} tone={tone} hint={status.summary}>
          {t(label)}
        </Stat>
        {status.inController && <Stat label={t('Mode')}>{status.mode}</Stat>}
        <Stat label={t('Moves left')}>{formatCount(status.runningMoves + status.plannedMoves)}</Stat>
        {status.stuckMoves > 0 && (
          <Stat label={t('Stuck')} tone="critical">
            {formatCount(status.stuckMoves)}
          </Stat>
        )}
        <Stat label={t('Left to copy')}>{formatBytes(status.bytesLeft)}</Stat>
        <Stat label={t('Time left')}>
          {status.secondsLeft === null || !isCurrent ? UNKNOWN : formatDuration(status.secondsLeft * 1000)}
        </Stat>
        <Stat label={t(status.slowed ? 'Throttle, lowered for latency' : 'Throttle')}>
          {formatByteRate(status.throttle)}
        </Stat>
      </Stats>
      <Card title={t('Brokers')} actions={status.inController && <Commands status={status} />}>
        <Brokers status={status} />
      </Card>
      <Card title={t('Moves')}>
        <Moves moves={status.moves} />
      </Card>
    </>
  );
}

export function Balancer() {
  const query = useApi(['balancer'], () => api.GET('/balancer'), { refetchInterval: 3000 });
  return <Loaded query={query}>{(status) => <Status status={status} isCurrent={!query.error} />}</Loaded>;
}

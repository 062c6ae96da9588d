import { useState } from 'react';
import { Link } from 'wouter';
import { change } from '../../api/changes';
import { api } from '../../api/client';
import { useApi } from '../../api/queries';
import type { Reassignments, RunningMove } from '../../api/types';
import { Meter } from '../../components/Badge';
import { ChangeDialog } from '../../components/ChangeDialog';
import { Action } from '../../components/Dialog';
import { Card, NameLink, Stat, Stats } from '../../components/Page';
import { Replicas } from '../../components/Replicas';
import { Empty, Gaps, Loaded } from '../../components/States';
import { actionsColumn, numberColumn, Table, textColumn } from '../../components/Table';
import { t } from '../../i18n';
import { formatByteRate, formatBytes, formatCount, sum, UNKNOWN } from '../../lib/format';
import { href } from '../../lib/location';
import { formatDuration } from '../../lib/time';
import { MIB, ThrottleInput, throttleOf } from './Throttle';

export const useReassignments = () =>
  useApi(['reassignments'], () => api.GET('/reassignments'), { refetchInterval: 2000 });

function CancelDialog({ moves }: { moves: RunningMove[] }) {
  // Moves that start while the dialog is open are not cancelled.
  const [partitions] = useState(moves.map(({ topic, partition, replicas }) => ({ topic, partition, replicas })));
  return (
    <ChangeDialog
      title={t('Cancel reassignment')}
      submitLabel={t('Cancel reassignment')}
      requests={() => [change.POST('/reassignments/cancel', { body: { partitions } })]}
      previewAtOnce
    >
      <p>{t('Partitions that go back to their old replicas: {count}', { count: partitions.length })}</p>
    </ChangeDialog>
  );
}

function ThrottleDialog({ current }: { current: number | null }) {
  const [throttle, setThrottle] = useState(current ? String(Number((current / MIB).toFixed(3))) : '');
  return (
    <ChangeDialog
      title={t('Change throttle')}
      requests={() => [change.POST('/reassignments', { body: { throttle: throttleOf(throttle) } })]}
    >
      <ThrottleInput value={throttle} onChange={setThrottle} required />
    </ChangeDialog>
  );
}

/** From the progress since the screen was opened, or since the work last grew. */
function TimeLeft({ bytesLeft, at }: { bytesLeft: number; at: number }) {
  const [start, setStart] = useState({ bytesLeft, at });
  if (bytesLeft > start.bytesLeft) setStart({ bytesLeft, at });
  const copied = start.bytesLeft - bytesLeft;
  return copied > 0 ? formatDuration(((at - start.at) * bytesLeft) / copied) : UNKNOWN;
}

function Moves({ running: { partitions: moves, throttle }, at }: { running: Reassignments; at: number }) {
  const bytesLeft = sum(moves, (move) => move.totalBytes - move.copiedBytes);
  const share = ({ copiedBytes, totalBytes }: RunningMove) => (totalBytes > 0 ? copiedBytes / totalBytes : 0);
  const replicas = ({ replicas, adding, removing }: RunningMove) => (
    <Replicas
      ids={replicas}
      mark={(id) =>
        adding.includes(id) ? ['good', t('Added'), '+'] : removing.includes(id) && ['critical', t('Removed'), '−']
      }
    />
  );
  return (
    <>
      <Stats>
        <Stat label={t('Partitions')}>{formatCount(moves.length)}</Stat>
        <Stat label={t('Copied')}>{formatBytes(sum(moves, (move) => move.copiedBytes))}</Stat>
        <Stat label={t('Left to copy')}>{formatBytes(bytesLeft)}</Stat>
        <Stat label={t('Time left')}>
          <TimeLeft key={throttle} bytesLeft={bytesLeft} at={at} />
        </Stat>
        <Stat label={t('Throttle')}>{throttle ? formatByteRate(throttle) : UNKNOWN}</Stat>
      </Stats>
      <Card
        title={t('Moving partitions')}
        actions={
          <>
            <Action right="reassign" label={t('Change throttle')}>
              <ThrottleDialog current={throttle} />
            </Action>
            <Action right="reassign" label={t('Cancel all')} className="danger">
              <CancelDialog moves={moves} />
            </Action>
          </>
        }
      >
        <Table<RunningMove>
          rows={moves}
          rowId={({ topic, partition }) => `${topic} ${partition}`}
          columns={[
            textColumn(
              t('Topic'),
              ({ topic }) => topic,
              ({ topic }) => <NameLink to="topics" name={topic} />,
            ),
            textColumn(t('Partition'), ({ partition }) => partition),
            { title: t('Replicas'), cell: replicas },
            numberColumn(
              t('Size'),
              ({ totalBytes }) => totalBytes,
              ({ totalBytes }) => formatBytes(totalBytes),
            ),
            numberColumn(t('Progress'), share, (move) => (
              <Meter share={share(move)} label={`${Math.floor(share(move) * 100)}%`} />
            )),
            actionsColumn((move) => (
              <Action right="reassign" label={t('Cancel')} className="link danger">
                <CancelDialog moves={[move]} />
              </Action>
            )),
          ]}
        />
      </Card>
    </>
  );
}

export function Running() {
  const query = useReassignments();
  return (
    <Loaded query={query}>
      {(running) => (
        <>
          <Gaps gaps={running.gaps} />
          {running.partitions.length > 0 ? (
            <Moves running={running} at={query.dataUpdatedAt} />
          ) : (
            <Card>
              <Empty title={t('No partitions are moving')}>
                <Link href={href(['reassignment', 'plan'])}>
                  {t('Plan to balance the cluster, drain a broker or change a replication factor')}
                </Link>
              </Empty>
            </Card>
          )}
        </>
      )}
    </Loaded>
  );
}

import { useState } from 'react';
import { change } from '../../api/changes';
import type { Broker, PlannedMove } from '../../api/types';
import { ChangeDialog } from '../../components/ChangeDialog';
import { Action } from '../../components/Dialog';
import { Checkbox } from '../../components/Inputs';
import { Card, NameLink, Stat, Stats } from '../../components/Page';
import { Replicas } from '../../components/Replicas';
import { Notice } from '../../components/States';
import { actionsColumn, numberColumn, Table, textColumn } from '../../components/Table';
import { t } from '../../i18n';
import { download } from '../../lib/download';
import { formatBytes, formatCount, parseIds, sum } from '../../lib/format';
import { goTo, href } from '../../lib/location';
import { formatDuration } from '../../lib/time';
import { useFields } from '../../lib/useFields';
import { useReassignments } from './Running';
import { ThrottleInput, throttleOf } from './Throttle';

const idOf = ({ topic, partition }: PlannedMove) => `${topic}-${partition}`;
const added = ({ current, replicas }: PlannedMove) => replicas.filter((id) => !current.includes(id));
const bytesToCopy = (move: PlannedMove) => added(move).length * (move.bytes ?? 0);
const placements = (moves: PlannedMove[]) =>
  moves.map(({ topic, partition, replicas }) => ({ topic, partition, replicas }));

/** The throttle applies to each broker and direction, so the busiest of those decides. */
function busiestBytes(moves: PlannedMove[]): number {
  const bytes = new Map<string, number>();
  for (const move of moves) {
    for (const link of added(move).flatMap((id) => [`from ${move.current[0]}`, `to ${id}`]))
      bytes.set(link, (bytes.get(link) ?? 0) + (move.bytes ?? 0));
  }
  return Math.max(0, ...bytes.values());
}

function RunDialog({ moves, drainedBroker }: { moves: PlannedMove[]; drainedBroker?: number }) {
  const [form, field] = useFields({ throttle: '50', additional: false });
  const isBusy = Boolean(useReassignments().data?.partitions.length);
  const request = { partitions: placements(moves), throttle: throttleOf(form.throttle), additional: form.additional };
  const totals = { count: formatCount(moves.length), bytes: formatBytes(sum(moves, bytesToCopy)) };
  const durationMs = (1000 * busiestBytes(moves)) / Number(throttleOf(form.throttle));
  return (
    <ChangeDialog
      title={drainedBroker === undefined ? t('Run the plan') : t('Drain broker {id}', { id: drainedBroker })}
      submitLabel={t('Run')}
      requests={() =>
        request.throttle === 'NaN' ? [] : [change.POST('/reassignments', { body: { ...request, drainedBroker } })]
      }
      previewAtOnce
      seen={Object.fromEntries(moves.map((move) => [idOf(move), move.current.join(', ')]))}
      onDone={() => goTo(href(['reassignment']))}
    >
      <p>{t('Partitions that change: {count}. Data to copy: {bytes}.', totals)}</p>
      <ThrottleInput {...field('throttle')} />
      {Number.isFinite(durationMs) && (
        <p>{t('At this throttle the copy takes about {time}.', { time: formatDuration(durationMs) })}</p>
      )}
      {isBusy && <Checkbox label={t('Add to the reassignment that is running')} {...field('additional')} />}
    </ChangeDialog>
  );
}

/** The number of replicas on each broker before and after the plan. */
function Outcome({ moves, brokers }: { moves: PlannedMove[]; brokers: Broker[] }) {
  const gain = (id: number) => sum(moves, ({ current, replicas }) => +replicas.includes(id) - +current.includes(id));
  return (
    <Stats>
      <Stat label={t('Partitions that change')}>{formatCount(moves.length)}</Stat>
      <Stat label={t('Data to copy')}>{formatBytes(sum(moves, bytesToCopy))}</Stat>
      {brokers.map(({ id, replicas }) => (
        <Stat key={id} label={t('Replicas on broker {id}', { id })}>
          {formatCount(replicas)} → {formatCount(replicas === null ? null : replicas + gain(id))}
        </Stat>
      ))}
    </Stats>
  );
}

export function PlanEditor(props: { proposed: PlannedMove[]; brokers: Broker[]; drainedBroker?: number }) {
  const { proposed, brokers, drainedBroker } = props;
  const [edits, setEdits] = useState<Record<string, string>>({});
  const edited = (move: PlannedMove) => {
    const text = edits[idOf(move)];
    return text === undefined ? move : { ...move, replicas: parseIds(text) ?? [] };
  };
  const edit = (move: PlannedMove, text: string) => setEdits({ ...edits, [idOf(move)]: text });
  const isValid = ({ replicas }: PlannedMove) =>
    replicas.length > 0 && brokers.filter(({ id }) => replicas.includes(id)).length === replicas.length;
  const moves = proposed.map(edited).filter(({ current, replicas }) => current.join() !== replicas.join());
  const invalid = moves.find((move) => !isValid(move));
  // The format of kafka-reassign-partitions.sh.
  const save = () => download('reassignment.json', [JSON.stringify({ version: 1, partitions: placements(moves) })]);

  const current = (move: PlannedMove) => (
    <Replicas
      ids={move.current}
      mark={(id) => !edited(move).replicas.includes(id) && ['critical', t('Removed'), '−']}
    />
  );
  const input = (move: PlannedMove) => (
    <input
      aria-label={t('New replicas of {partition}', { partition: idOf(move) })}
      aria-invalid={!isValid(edited(move))}
      size={14}
      value={edits[idOf(move)] ?? move.replicas.join(', ')}
      onChange={(event) => edit(move, event.target.value)}
    />
  );
  return (
    <>
      <Outcome moves={moves} brokers={brokers} />
      <Card
        title={t('Plan')}
        actions={
          <>
            <button onClick={save}>{t('Download')}</button>
            <Action
              right="reassign"
              label={t('Run the plan')}
              className="primary"
              disabled={moves.length === 0 || invalid !== undefined}
            >
              <RunDialog moves={moves} drainedBroker={drainedBroker} />
            </Action>
          </>
        }
      >
        <Table<PlannedMove>
          rows={proposed}
          rowId={idOf}
          columns={[
            textColumn(
              t('Topic'),
              ({ topic }) => topic,
              ({ topic }) => <NameLink to="topics" name={topic} />,
            ),
            textColumn(t('Partition'), ({ partition }) => partition),
            { title: t('Replicas'), cell: current },
            { title: t('New replicas, preferred leader first'), cell: input },
            proposed.some(({ reason }) => reason) && textColumn(t('Reason'), ({ reason }) => reason),
            numberColumn(t('Data to copy'), bytesToCopy, (move) => formatBytes(bytesToCopy(edited(move)))),
            actionsColumn((move) => (
              <button className="link" onClick={() => edit(move, move.current.join(', '))}>
                {t('Leave as it is')}
              </button>
            )),
          ]}
        />
      </Card>
      {invalid && (
        <Notice>{t('{partition} needs a list of different brokers that exist.', { partition: idOf(invalid) })}</Notice>
      )}
    </>
  );
}

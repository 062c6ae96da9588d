import { Link } from 'wouter';
import { change } from '../../api/changes';
import { api, at } from '../../api/client';
import { useApi } from '../../api/queries';
import type { GroupDetail, GroupMember, GroupOffset, TopicPartition } from '../../api/types';
import { Badge, StateBadge } from '../../components/Badge';
import { Configs } from '../../components/Configs';
import { ChangeDialog } from '../../components/ChangeDialog';
import { Action } from '../../components/Dialog';
import { Card, NameLink, Page, Stat, Stats, Tabs } from '../../components/Page';
import { Empty, Gaps, Loaded } from '../../components/States';
import { numberColumn, Table, textColumn } from '../../components/Table';
import { Charts } from '../../components/Traffic';
import { t } from '../../i18n';
import { big, formatCount, UNKNOWN } from '../../lib/format';
import { goTo, href } from '../../lib/location';
import { formatDuration } from '../../lib/time';
import { DeleteOffsetsDialog } from './DeleteOffsetsDialog';
import { typeOf } from './GroupsScreen';
import { lagColumns, Trend } from './lag';
import { MarkBadge, MarkDialog } from './marks';
import { ResetDialog } from './ResetDialog';
import { Topology } from './Topology';

function OutOfRange({ offset: { committed, startOffset, endOffset } }: { offset: GroupOffset }) {
  if (committed === null || startOffset === null || endOffset === null) return null;
  if (BigInt(committed) > BigInt(endOffset)) return <Badge tone="critical">{t('Beyond the end')}</Badge>;
  const missed = BigInt(startOffset) - BigInt(committed);
  return missed > 0 && <Badge tone="warning">{t('{count} deleted unread', { count: formatCount(missed) })}</Badge>;
}

function Committed({ offset: { topic, partition, committed } }: { offset: GroupOffset }) {
  if (committed === null) return UNKNOWN;
  const unread = href(['topics', topic, 'records'], { from: 'offset', offset: committed, partitions: partition });
  return <Link href={unread}>{formatCount(committed)}</Link>;
}

function Offsets({ detail: { group, offsets, members, graphs } }: { detail: GroupDetail }) {
  const clients = new Map(members.map(({ id, clientId, host }) => [id, `${clientId} ${host}`]));
  const owners = (offset: GroupOffset) => offset.owners.map((id) => clients.get(id)).join(', ') || null;
  return (
    <>
      <Stats>
        <Stat label={t('Lag')}>{formatCount(group.lag)}</Stat>
        <Stat label={t('Time lag')} hint={t('The age of the oldest unread record')}>
          {formatDuration(group.lagMs)}
        </Stat>
        <Stat label={t('Trend')}>
          <Trend group={group} />
        </Stat>
        <Stat label={t('Members')}>{formatCount(group.members)}</Stat>
        <Stat label={t('Partitions covered')}>{group.coverage === null ? UNKNOWN : `${group.coverage}%`}</Stat>
        <Stat label={t('Assignor')}>{group.assignor || UNKNOWN}</Stat>
        <Stat label={t('Coordinator')}>
          <NameLink to="brokers" name={group.coordinator} />
        </Stat>
      </Stats>
      <Charts graphs={graphs} />
      <Card>
        <Table<GroupOffset>
          rows={offsets}
          rowId={({ topic, partition }) => `${topic} ${partition}`}
          empty={<Empty title={t('This group has no committed offsets')} />}
          csvName="offsets"
          columns={[
            textColumn(
              t('Topic'),
              ({ topic }) => topic,
              ({ topic }) => <NameLink to="topics" name={topic} />,
            ),
            numberColumn(t('Partition'), ({ partition }) => partition),
            { title: t('Owner'), kind: 'fill', value: owners },
            numberColumn(
              t('Committed'),
              ({ committed }) => big(committed),
              (offset) => (
                <>
                  <OutOfRange offset={offset} /> <Committed offset={offset} />
                </>
              ),
            ),
            numberColumn(t('Start offset'), ({ startOffset }) => big(startOffset)),
            numberColumn(t('End offset'), ({ endOffset }) => big(endOffset)),
            ...lagColumns<GroupOffset>(),
          ]}
        />
      </Card>
    </>
  );
}

/** One line for each topic: "orders: 0, 1, 2". */
function describeAssignment(partitions: TopicPartition[]): string {
  const byTopic = new Map<string, number[]>();
  for (const { topic, partition } of partitions) byTopic.set(topic, [...(byTopic.get(topic) ?? []), partition]);
  return [...byTopic].map(([topic, indexes]) => `${topic}: ${indexes.join(', ')}`).join('\n');
}

function Members({ members, isStreams }: { members: GroupMember[]; isStreams: boolean }) {
  const lines = (text: string) => <div className="lines">{text || UNKNOWN}</div>;
  return (
    <Card>
      <Table<GroupMember>
        rows={members}
        rowId={({ id }) => id}
        empty={<Empty title={t('This group has no members')}>{t('Start a consumer with a group.id.')}</Empty>}
        columns={[
          textColumn(
            t('Member'),
            ({ id }) => id,
            ({ id }) => (
              <code className="clip" title={id}>
                {id}
              </code>
            ),
          ),
          textColumn(
            t('Client id'),
            ({ clientId }) => clientId,
            ({ clientId }) => <span className="clip">{clientId}</span>,
          ),
          members.some(({ instanceId }) => instanceId) && textColumn(t('Instance id'), ({ instanceId }) => instanceId),
          textColumn(t('Host'), ({ host }) => host),
          isStreams && { title: t('Active tasks'), cell: ({ activeTasks }) => lines(activeTasks.join(', ')) },
          isStreams && { title: t('Standby tasks'), cell: ({ standbyTasks }) => lines(standbyTasks.join(', ')) },
          !isStreams && {
            title: t('Assignment'),
            kind: 'fill',
            cell: ({ partitions }) => lines(describeAssignment(partitions)),
          },
        ]}
      />
    </Card>
  );
}

function GroupActions({ detail: { group, offsets } }: { detail: GroupDetail }) {
  return (
    <>
      <Action right="configureGroups" label={t('Mark group')}>
        <MarkDialog group={group} />
      </Action>
      {group.type !== 'share' && (
        <Action right="resetOffsets" label={t('Reset offsets')}>
          <ResetDialog group={group} />
        </Action>
      )}
      <Action right="deleteGroups" label={t('Delete offsets')} className="danger">
        <DeleteOffsetsDialog group={group.id} offsets={offsets} />
      </Action>
      <Action right="deleteGroups" label={t('Delete group')} className="danger">
        <ChangeDialog
          title={t('Delete group')}
          submitLabel={t('Delete')}
          requests={() => [change.DELETE('/groups/{group}', at({ group: group.id }))]}
          previewAtOnce
          onDone={() => goTo(href(['groups']))}
        />
      </Action>
    </>
  );
}

export function GroupScreen({ id, tab }: { id: string; tab: string }) {
  const query = useApi(['group', id], () => api.GET('/groups/{group}', at({ group: id })));
  const group = query.data?.group;
  const isStreams = group?.type === 'streams';
  return (
    <Page
      title={id}
      parent={['groups', t('Groups')]}
      badges={
        group && (
          <>
            <StateBadge state={group.state} />
            <Badge>{typeOf(group)}</Badge>
            <MarkBadge group={group} />
          </>
        )
      }
      actions={query.data && <GroupActions detail={query.data} />}
    >
      <Loaded query={query}>
        {(detail) => (
          <>
            <Gaps gaps={detail.gaps} />
            <Tabs
              base={['groups', id]}
              current={tab}
              tabs={{
                '': [t('Offsets'), <Offsets detail={detail} />],
                members: [t('Members'), <Members members={detail.members} isStreams={isStreams} />],
                topology: isStreams && [t('Topology'), <Topology group={id} />],
                settings: [t('Settings'), <Configs kind="group" name={id} />],
              }}
            />
          </>
        )}
      </Loaded>
    </Page>
  );
}

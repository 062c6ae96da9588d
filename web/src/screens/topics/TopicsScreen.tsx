import { useMemo, useState } from 'react';
import { useTopics } from '../../api/queries';
import type { Topic } from '../../api/types';
import { useRight } from '../../app/rights';
import { Badge } from '../../components/Badge';
import { Action } from '../../components/Dialog';
import { FilterBar, FlagFilter, NoMatch, useFiltered, useFlag } from '../../components/Filter';
import { Card, NameLink, Page } from '../../components/Page';
import { Empty, Gaps, Loaded } from '../../components/States';
import { numberColumn, Table, textColumn, type Column } from '../../components/Table';
import { t } from '../../i18n';
import { big, formatBytes, formatRate } from '../../lib/format';
import { balanceFigures } from './balance';
import { formatRetention, retentionMs } from './retention';
import { sizeLabel, tieringColumns } from './tiering';
import { CreateTopicDialog, TopicActions } from './TopicDialogs';

const nameOf = ({ name }: Topic) => name;

export function TopicBadges({ topic }: { topic: Topic }) {
  return (
    <>
      {topic.internal && <Badge>{t('Internal')}</Badge>}
      {topic.offline > 0 && <Badge tone="critical">{t('{count} offline', { count: topic.offline })}</Badge>}
      {!!topic.underMinIsr && <Badge tone="critical">{t('{count} reject writes', { count: topic.underMinIsr })}</Badge>}
      {topic.underReplicated > 0 && (
        <Badge tone="warning">{t('{count} under-replicated', { count: topic.underReplicated })}</Badge>
      )}
      {!!topic.tiering?.problems && <Badge tone="warning">{t('Tiering problem')}</Badge>}
    </>
  );
}

function columns(showsBalance: boolean, hasTiered: boolean, showsTiering: boolean): Column<Topic>[] {
  const size: Column<Topic> = {
    ...numberColumn<Topic>(
      sizeLabel(hasTiered),
      ({ bytes }) => bytes,
      ({ bytes }) => formatBytes(bytes),
    ),
    hint: t('Of one replica of each partition'),
  };
  const retention = {
    ...numberColumn(t('Retention'), retentionMs, formatRetention),
    hint: t('The size applies to each partition'),
  };
  const tiering = tieringColumns<Topic>();
  const usage: Column<Topic>[] = [
    {
      ...numberColumn<Topic>(t('Records'), ({ records }) => big(records)),
      hint: t('An upper bound with compaction or transactions'),
    },
    numberColumn(
      t('Records/s'),
      (topic) => topic.recordsPerSecond,
      (topic) => formatRate(topic.recordsPerSecond),
    ),
    size,
    ...(hasTiered ? tiering.slice(0, 1) : []), // the upload lag would not fit
    textColumn(t('Cleanup'), ({ cleanupPolicy }) => cleanupPolicy),
    retention,
    numberColumn(t('Groups'), ({ groups }) => groups),
  ];
  const balance = balanceFigures().map(({ figure, label, hint }) => ({
    ...numberColumn<Topic>(
      label,
      (topic) => topic[figure],
      (topic) => `${topic[figure]}%`,
    ),
    hint,
  }));
  return [
    {
      title: t('Name'),
      kind: 'fill',
      value: nameOf,
      cell: (topic) => (
        <>
          <NameLink to="topics" name={topic.name} />
          <TopicBadges topic={topic} />
        </>
      ),
    },
    numberColumn(t('Partitions'), ({ partitions }) => partitions),
    numberColumn(t('Replicas'), ({ replicationFactor }) => replicationFactor),
    ...(showsBalance ? balance : showsTiering ? [size, ...tiering, retention] : usage),
  ];
}

function TopicTable({ topics }: { topics: Topic[] }) {
  const mayOperate = useRight('operate');
  const [checked, setChecked] = useState<string[]>([]);
  // A search by name finds every topic.
  const showsInternal = [useFlag('internal'), useFlag('q')].includes(true);
  const onlyUnhealthy = useFlag('unhealthy');
  const candidates = useMemo(
    () =>
      topics.filter(
        (one) =>
          (showsInternal || !one.internal) &&
          (!onlyUnhealthy ||
            one.offline + one.underReplicated + (one.underMinIsr ?? 0) + (one.tiering?.problems ?? 0) > 0),
      ),
    [topics, showsInternal, onlyUnhealthy],
  );
  const rows = useFiltered(candidates, nameOf);
  const hasTiered = topics.some(({ tiering }) => tiering);
  const showsTiering = useFlag('tiering') && hasTiered;
  // An action never applies to a topic that the filters hide.
  const checkedNames = new Set(checked);
  const selected = rows.map(nameOf).filter((name) => checkedNames.has(name));
  const noTopics = (
    <Empty title={t('No topics yet')}>{t('Create a topic, or start a producer that creates one.')}</Empty>
  );
  return (
    <Card>
      <FilterBar label={t('Search topics')}>
        <FlagFilter name="internal" label={t('Show internal')} />
        <FlagFilter name="unhealthy" label={t('Only with problems')} />
        <FlagFilter name="balance" label={t('Show balance')} />
        {hasTiered && <FlagFilter name="tiering" label={t('Show tiering')} />}
      </FilterBar>
      {selected.length > 0 && (
        <div className="row toolbar">
          <strong>{t('{count} selected', { count: selected.length })}</strong>
          <span className="row actions">
            <TopicActions names={selected} isBulk />
          </span>
        </div>
      )}
      <Table
        rows={rows}
        rowId={nameOf}
        columns={columns(useFlag('balance'), hasTiered, showsTiering)}
        selection={mayOperate ? { selected, onChange: setChecked } : undefined}
        empty={topics.some(({ internal }) => !internal) ? <NoMatch /> : noTopics}
        csvName="topics"
      />
    </Card>
  );
}

/** A cluster does not say on which prefixes a user may create topics, unless such a topic exists. */
function CreateUnderPrefix() {
  return (
    <Action right="operate" label={t('Create a topic under a prefix of your own')} className="link aside">
      <CreateTopicDialog />
    </Action>
  );
}

export function TopicsScreen() {
  const mayCreate = useRight('createTopics');
  return (
    <Page
      title={t('Topics')}
      actions={
        <Action right="createTopics" label={t('Create topic')} className="primary">
          <CreateTopicDialog />
        </Action>
      }
    >
      <Loaded query={useTopics()}>
        {({ topics, gaps }) => (
          <>
            <Gaps gaps={gaps} />
            <TopicTable topics={topics} />
          </>
        )}
      </Loaded>
      {!mayCreate && <CreateUnderPrefix />}
    </Page>
  );
}

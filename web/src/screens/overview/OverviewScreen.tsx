import { useOverview } from '../../api/queries';
import type { Gap, Overview } from '../../api/types';
import { Card, Page, Stat, Stats } from '../../components/Page';
import { Loaded } from '../../components/States';
import { Charts } from '../../components/Traffic';
import { t } from '../../i18n';
import { formatBytes, formatCount, formatRate, sum, UNKNOWN } from '../../lib/format';
import { BrokerTable, logBytes } from '../brokers/BrokerTable';
import { sizeLabel, TieringStats } from '../topics/tiering';
import { Masks } from './Masks';
import { MissingTopics } from './MissingTopics';
import { Problems } from './Problems';
import { Servers } from './Servers';

function Totals({
  overview: { brokers, quorum, topics, partitions, groups, rates, gaps, tiering },
}: {
  overview: Overview;
}) {
  const alive = brokers.filter((broker) => broker.alive).length;
  // A total of which a part is missing is a lower bound, and unknown if all of it is.
  const total = (value: number | null | undefined, format: (value: number) => string, ...parts: Gap['part'][]) => {
    const isPartial = gaps.some(({ part }) => parts.includes(part));
    if (value == null || (isPartial && value === 0)) return <span title={t('Unknown')}>{UNKNOWN}</span>;
    return `${isPartial ? '≥ ' : ''}${format(value)}`;
  };
  return (
    <Stats>
      <Stat label={t('Brokers up')} tone={alive < brokers.length ? 'critical' : undefined}>
        {alive} / {brokers.length}
      </Stat>
      <Stat label={t('Active controller')}>
        {quorum?.leader == null ? UNKNOWN : t('Node {id}', { id: quorum.leader })}
      </Stat>
      <Stat label={t('Topics')}>{total(topics, formatCount, 'topics')}</Stat>
      <Stat label={t('Partitions')}>{total(partitions, formatCount, 'topics')}</Stat>
      <Stat label={t('Groups')}>{total(groups, formatCount, 'groups')}</Stat>
      <Stat label={sizeLabel(!!tiering)}>
        {total(sum(brokers, logBytes), formatBytes, 'log_dirs', 'offsets', 'broker')}
      </Stat>
      <TieringStats tiering={tiering} />
      <Stat label={t('Records/s')}>{total(rates.recordsIn?.now, formatRate, 'topics', 'offsets')}</Stat>
    </Stats>
  );
}

export function OverviewScreen() {
  const query = useOverview();
  return (
    <Page title={t('Overview')} actions={<code className="muted">{query.data?.clusterId}</code>}>
      <Loaded query={query}>
        {(overview) => (
          <>
            <Problems problems={overview.problems} gaps={overview.gaps} isCurrent={!query.isError} />
            {overview.missingTopics.length > 0 && <MissingTopics names={overview.missingTopics} />}
            <Totals overview={overview} />
            {overview.topics !== null && (
              <Charts graphs={overview.groups === null ? { ...overview.graphs, lag: undefined } : overview.graphs} />
            )}
            <Card title={t('Brokers')}>
              <BrokerTable brokers={overview.brokers} />
            </Card>
            {overview.servers.length > 0 && <Servers servers={overview.servers} />}
            {overview.masks.length > 0 && <Masks masks={overview.masks} />}
          </>
        )}
      </Loaded>
    </Page>
  );
}

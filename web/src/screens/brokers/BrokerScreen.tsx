import { Link } from 'wouter';
import { change } from '../../api/changes';
import { api, at } from '../../api/client';
import { useApi } from '../../api/queries';
import type { BrokerDetail, BrokerTopic, LogDir } from '../../api/types';
import { useRight } from '../../app/rights';
import { Badge } from '../../components/Badge';
import { Configs } from '../../components/Configs';
import { ChangeDialog } from '../../components/ChangeDialog';
import { Action, Writable } from '../../components/Dialog';
import { FilterBar, useFiltered } from '../../components/Filter';
import { Card, NameLink, Page, Stat, Stats, Tabs } from '../../components/Page';
import { Gaps, Loaded, Notice } from '../../components/States';
import { numberColumn, Table } from '../../components/Table';
import { Charts, RatesCard } from '../../components/Traffic';
import { t } from '../../i18n';
import { formatBytes, formatCount, formatSkew, parseIds, UNKNOWN } from '../../lib/format';
import { goTo, href } from '../../lib/location';
import { BrokerBadges, DiskUse, usedShare } from './BrokerTable';
import { shareColumns } from './shareColumns';

function LogDirs({ logDirs }: { logDirs: LogDir[] }) {
  return (
    <Card title={t('Log directories')}>
      <Table<LogDir>
        rows={logDirs}
        rowId={({ path }) => path}
        columns={[
          { title: t('Path'), kind: 'fill', cell: ({ path }) => <code title={path}>{path}</code> },
          numberColumn(t('Replicas'), ({ replicas }) => replicas),
          numberColumn(
            t('Size'),
            (one) => one.logBytes,
            (one) => formatBytes(one.logBytes),
          ),
          numberColumn(
            t('Free'),
            (one) => one.usableBytes,
            (one) => formatBytes(one.usableBytes),
          ),
          numberColumn(t('Disk use'), usedShare, (one) =>
            one.offline ? <Badge tone="critical">{t('Offline')}</Badge> : <DiskUse share={usedShare(one)} />,
          ),
        ]}
      />
    </Card>
  );
}

function Summary({ detail: { broker, graphs } }: { detail: BrokerDetail }) {
  return (
    <>
      <Stats>
        <Stat label={t('Address')}>{broker.address ?? UNKNOWN}</Stat>
        <Stat label={t('Rack')}>{broker.rack ?? UNKNOWN}</Stat>
        <Stat label={t('Replicas')}>{formatCount(broker.replicas)}</Stat>
        <Stat label={t('Leaders')}>{formatCount(broker.leaders)}</Stat>
        <Stat label={t('Skew')}>{formatSkew(broker.replicaSkew)}</Stat>
        <Stat label={t('Leader skew')}>{formatSkew(broker.leaderSkew)}</Stat>
      </Stats>
      <Charts graphs={graphs} />
      <LogDirs logDirs={broker.logDirs} />
      <RatesCard rates={broker.rates} />
    </>
  );
}

const nameOf = ({ name }: BrokerTopic) => name;

function Topics({ topics }: { topics: BrokerTopic[] }) {
  return (
    <Card>
      <FilterBar label={t('Search topics')} />
      <Table<BrokerTopic>
        rows={useFiltered(topics, nameOf)}
        rowId={nameOf}
        columns={[
          { title: t('Topic'), kind: 'fill', value: nameOf, cell: ({ name }) => <NameLink to="topics" name={name} /> },
          numberColumn(t('Partitions'), ({ partitions }) => partitions),
          ...shareColumns<BrokerTopic>(),
        ]}
      />
    </Card>
  );
}

const DRAINED = 'balancer.drained.brokers';

/** A drained broker gets no replicas, also after its moves have finished. */
function Drained({ id }: { id: string }) {
  const enabled = useRight('configureCluster');
  const { data } = useApi(['configs', 'cluster', ''], () => api.GET('/broker-defaults/configs'), { enabled });
  const drained = data?.configs.find(({ name }) => name === DRAINED)?.value;
  const ids = parseIds(drained ?? '') ?? [];
  if (!ids.includes(Number(id))) return null;
  const configs = { [DRAINED]: ids.filter((other) => other !== Number(id)).join() || null };
  return (
    <Notice>
      {t('This broker is marked as drained, and gets no replicas.')}{' '}
      <Action right="configureCluster" label={t('End the drain')} className="link">
        <ChangeDialog
          title={t('End the drain')}
          requests={() => [change.PATCH('/broker-defaults/configs', { body: { configs } })]}
          previewAtOnce
        />
      </Action>
    </Notice>
  );
}

export function BrokerScreen({ id, tab }: { id: string; tab: string }) {
  const query = useApi(['broker', id], () => api.GET('/brokers/{broker}', at({ broker: id })));
  return (
    <Page
      title={t('Broker {id}', { id })}
      parent={['brokers', t('Brokers')]}
      badges={query.data && <BrokerBadges broker={query.data.broker} />}
      actions={
        <>
          <Writable right="reassign">
            <Link className="button" href={href(['reassignment', 'plan'], { drain: id })}>
              {t('Drain')}
            </Link>
          </Writable>
          {query.data?.broker.alive === false && (
            <Action label={t('Unregister')} className="danger">
              <ChangeDialog
                title={t('Unregister broker {id}', { id })}
                submitLabel={t('Unregister')}
                requests={() => [change.DELETE('/brokers/{broker}', at({ broker: id }))]}
                previewAtOnce
                onDone={() => goTo(href(['brokers']))}
              />
            </Action>
          )}
        </>
      }
    >
      <Loaded query={query}>
        {(detail) => (
          <>
            <Gaps gaps={detail.gaps.filter(({ broker }) => broker === null || broker === detail.broker.id)} />
            <Drained id={id} />
            <Tabs
              base={['brokers', id]}
              current={tab}
              tabs={{
                '': [t('Summary'), <Summary detail={detail} />],
                topics: [t('Topics'), <Topics topics={detail.topics} />],
                settings: [t('Settings'), <Configs kind="broker" name={id} />],
              }}
            />
          </>
        )}
      </Loaded>
    </Page>
  );
}

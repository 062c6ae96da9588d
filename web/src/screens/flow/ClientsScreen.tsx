import type { ReactNode } from 'react';
import type { ClientUse } from '../../api/types';
import { Badge } from '../../components/Badge';
import { FilterBar, FlagFilter, NoMatch, useFiltered, useFlag } from '../../components/Filter';
import { Card, NameLink, Page } from '../../components/Page';
import { Empty, Loaded } from '../../components/States';
import { numberColumn, Table, textColumn } from '../../components/Table';
import { t } from '../../i18n';
import { formatByteRate, formatBytes } from '../../lib/format';
import { formatAge, formatDuration } from '../../lib/time';
import { CoverageNote } from './CoverageNote';
import { clientName, useClients, USES } from './edges';

const searchText = ({ clientId, principal, address, software, version, use, resource }: ClientUse) =>
  [clientId, principal, address, software, version, use, resource].join('\n');

function withDetails(main: ReactNode, ...details: (string | false | null)[]) {
  const text = details.filter(Boolean).join(' · ');
  return (
    <>
      {main}
      <small className="description" title={text}>
        {text}
      </small>
    </>
  );
}

const clientCell = ({ clientId, principal, address, software, version }: ClientUse) =>
  withDetails(
    <span className="name" title={clientId}>
      {clientName(clientId)}
    </span>,
    principal,
    address,
    `${software} ${version}`.trim(),
  );

const activityCell = ({ use, resource, batches, missingTopic }: ClientUse) =>
  withDetails(
    <>
      <Badge>{t(USES[use])}</Badge>{' '}
      {use === 'transaction' || missingTopic ? (
        resource
      ) : (
        <NameLink to={use === 'group' ? 'groups' : 'topics'} name={resource} />
      )}
    </>,
    missingTopic && t('The topic does not exist'),
    batches && `acks=${batches.acks < 0 ? 'all' : batches.acks}`,
    batches && (batches.compression === 'none' ? t('uncompressed') : batches.compression),
    batches && t('{size} per batch', { size: formatBytes(batches.meanBytes) }),
  );

const rateCell = ({ bytesPerSecond, throttleMs }: ClientUse) =>
  withDetails(
    formatByteRate(bytesPerSecond),
    Boolean(throttleMs) && t('throttled for {time}', { time: formatDuration(throttleMs) }),
  );

const errorCell = ({ error, errorTime, failing }: ClientUse) =>
  errorTime !== null &&
  withDetails(
    <Badge tone={failing ? 'critical' : 'neutral'}>{error}</Badge>,
    failing ? t('Keeps failing') : formatAge(errorTime),
  );

function ClientTable({ clients }: { clients: ClientUse[] }) {
  const isFailingOnly = useFlag('failing');
  return (
    <Card>
      <FilterBar label={t('Search clients')}>
        <FlagFilter name="failing" label={t('Only failing clients')} />
      </FilterBar>
      <Table<ClientUse>
        rows={useFiltered(clients, searchText).filter(({ failing }) => failing || !isFailingOnly)}
        rowId={(client) => clients.indexOf(client)}
        empty={clients.length > 0 ? <NoMatch /> : <Empty title={t('No clients were seen')} />}
        columns={[
          { title: t('Client'), kind: 'fill', value: ({ clientId }) => clientId, cell: clientCell },
          { title: t('Activity'), kind: 'fill', value: ({ resource }) => resource, cell: activityCell },
          numberColumn(t('Throughput'), ({ bytesPerSecond }) => bytesPerSecond, rateCell),
          numberColumn(
            t('Last seen'),
            ({ lastSeen }) => lastSeen,
            ({ lastSeen }) => formatAge(lastSeen),
          ),
          textColumn(t('Last error'), ({ error }) => error, errorCell),
        ]}
      />
    </Card>
  );
}

export function Clients({ topic }: { topic?: string }) {
  return (
    <Loaded query={useClients(topic)}>
      {({ clients, coverage }) => (
        <>
          <div className="clients">
            <ClientTable clients={clients} />
          </div>
          <CoverageNote coverage={coverage} />
        </>
      )}
    </Loaded>
  );
}

export function ClientsScreen() {
  return (
    <Page title={t('Clients')}>
      <Clients />
    </Page>
  );
}

import { Link } from 'wouter';
import type { FlowEdge } from '../../api/types';
import { Badge } from '../../components/Badge';
import { FilterBar, FlagFilter, NoMatch, useFiltered, useFlag } from '../../components/Filter';
import { Card, NameLink, Page } from '../../components/Page';
import { Empty, Loaded } from '../../components/States';
import { numberColumn, Table, textColumn } from '../../components/Table';
import { t } from '../../i18n';
import { big, formatByteRate } from '../../lib/format';
import { CoverageNote } from './CoverageNote';
import { clientName, edgeId, KINDS, roleHref, useFlow, USES } from './edges';
import { FlowMap } from './FlowMap';

function roleDetails({ name, principal, address, application, guess }: FlowEdge): string {
  const owner =
    application.name !== name && t(guess ? 'probably part of {name}' : 'part of {name}', { name: application.name });
  return [principal, address, owner].filter(Boolean).join(' · ');
}

export function FlowTable({ edges }: { edges: FlowEdge[] }) {
  return (
    <Table<FlowEdge>
      rows={edges}
      rowId={edgeId}
      columns={[
        {
          title: t('Application'),
          kind: 'fill',
          value: ({ name }) => name,
          cell: (edge) => (
            <>
              <Link className="name" href={roleHref(edge)}>
                {clientName(edge.name)}
              </Link>
              {roleDetails(edge) && <small className="description">{roleDetails(edge)}</small>}
            </>
          ),
        },
        textColumn(t('Type'), ({ kind }) => t(KINDS[kind].label)),
        textColumn(t('Activity'), ({ use }) => t(USES[use])),
        textColumn(
          t('Topic'),
          ({ topic }) => topic,
          ({ topic }) => <NameLink to="topics" name={topic} />,
        ),
        numberColumn(
          t('Throughput'),
          ({ bytesPerSecond }) => bytesPerSecond,
          ({ bytesPerSecond }) => formatByteRate(bytesPerSecond),
        ),
        numberColumn(t('Lag'), ({ lag }) => big(lag)),
        { title: t('Error'), cell: ({ error }) => error && <Badge tone="critical">{error}</Badge> },
      ]}
    />
  );
}

const searchText = (edge: FlowEdge) => `${edge.name} ${roleDetails(edge)} ${edge.topic}`;

function Edges({ edges, topic }: { edges: FlowEdge[]; topic?: string }) {
  const isTable = useFlag('table');
  const showsInternal = useFlag('internal');
  const shown = useFiltered(edges, searchText).filter(
    (edge) => showsInternal || edge.error || edge.topic === topic || !edge.internal,
  );
  if (edges.length === 0) return <Empty title={t('No clients were seen')} />;
  if (shown.length === 0) return <NoMatch />;
  return isTable ? <FlowTable edges={shown} /> : <FlowMap edges={shown} topic={topic} />;
}

/** The whole cluster, or the neighborhood of a topic. */
export function DataFlow({ topic }: { topic?: string }) {
  return (
    <Loaded query={useFlow(topic)}>
      {({ edges, coverage }) => (
        <>
          <Card>
            <FilterBar label={t('Search applications and topics')}>
              <FlagFilter name="table" label={t('Show as a table')} />
              <FlagFilter name="internal" label={t('Show internal topics')} />
            </FilterBar>
            <Edges edges={edges} topic={topic} />
          </Card>
          <CoverageNote coverage={coverage} />
        </>
      )}
    </Loaded>
  );
}

export function FlowScreen() {
  return (
    <Page title={t('Data flow')}>
      <DataFlow />
    </Page>
  );
}

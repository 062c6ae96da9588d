import { useMemo } from 'react';
import { api } from '../../api/client';
import { useApi } from '../../api/queries';
import type { Group } from '../../api/types';
import { StateBadge } from '../../components/Badge';
import { FilterBar, FlagFilter, NoMatch, useFiltered, useFlag } from '../../components/Filter';
import { Card, NameLink, NameLinks, Page } from '../../components/Page';
import { Empty, Gaps, Loaded } from '../../components/States';
import { numberColumn, Table, textColumn } from '../../components/Table';
import { t } from '../../i18n';
import { lagColumns, Trend } from './lag';
import { MarkBadge } from './marks';

/** Connect's workers and the Schema Registry use classic groups with a protocol of their own. */
export const typeOf = ({ type, protocolType }: Group) =>
  type === 'classic' && protocolType && protocolType !== 'consumer' ? protocolType : type;

const searchText = (group: Group) => [group.id, typeOf(group), group.state, group.mark, ...group.topics].join(' ');

function GroupTable({ groups }: { groups: Group[] }) {
  const onlyActive = useFlag('active');
  const onlyLagging = useFlag('lagging');
  const candidates = useMemo(
    () => groups.filter(({ members, lag }) => (!onlyActive || members !== 0) && (!onlyLagging || Number(lag) > 0)),
    [groups, onlyActive, onlyLagging],
  );
  const noGroups = <Empty title={t('No groups yet')}>{t('Start a consumer with a group.id.')}</Empty>;
  return (
    <Card>
      <FilterBar label={t('Search groups')}>
        <FlagFilter name="active" label={t('Hide idle')} />
        <FlagFilter name="lagging" label={t('Only with lag')} />
      </FilterBar>
      <Table<Group>
        rows={useFiltered(candidates, searchText)}
        rowId={({ id }) => id}
        empty={groups.length > 0 ? <NoMatch /> : noGroups}
        csvName="groups"
        columns={[
          {
            title: t('Name'),
            kind: 'fill',
            value: ({ id }) => id,
            cell: ({ id }) => <NameLink to="groups" name={id} />,
          },
          textColumn(t('Type'), typeOf),
          textColumn(
            t('State'),
            ({ state }) => state,
            (group) => (
              <>
                <StateBadge state={group.state} /> <MarkBadge group={group} />
              </>
            ),
          ),
          textColumn(
            t('Topics'),
            ({ topics }) => topics.join(' '),
            ({ topics }) => <NameLinks to="topics" names={topics} max={1} />,
          ),
          numberColumn(t('Members'), ({ members }) => members),
          ...lagColumns<Group>(),
          numberColumn(
            t('Trend'),
            ({ lagTrend }) => lagTrend,
            (group) => <Trend group={group} />,
          ),
        ]}
      />
    </Card>
  );
}

export function GroupsScreen() {
  return (
    <Page title={t('Groups')}>
      <Loaded query={useApi(['groups'], () => api.GET('/groups'))}>
        {({ groups, gaps }) => (
          <>
            <Gaps gaps={gaps} />
            <GroupTable groups={groups} />
          </>
        )}
      </Loaded>
    </Page>
  );
}

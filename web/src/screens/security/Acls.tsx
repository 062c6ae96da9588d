import { change } from '../../api/changes';
import { api } from '../../api/client';
import { useApi } from '../../api/queries';
import type { Acl } from '../../api/types';
import { Badge } from '../../components/Badge';
import { ChangeDialog } from '../../components/ChangeDialog';
import { Action } from '../../components/Dialog';
import { FilterBar, NoMatch, useFiltered } from '../../components/Filter';
import { Card } from '../../components/Page';
import { Empty, Loaded } from '../../components/States';
import { actionsColumn, Table, textColumn } from '../../components/Table';
import { t } from '../../i18n';
import { AclDialog, describeAcl } from './AclDialog';

function DeleteDialog({ acl }: { acl: Acl }) {
  const requests = () => [change.POST('/acls/delete', { body: { acls: [acl] } })];
  return <ChangeDialog title={t('Delete ACL')} submitLabel={t('Delete')} requests={requests} previewAtOnce />;
}

function AclTable({ acls }: { acls: Acl[] }) {
  const noAcls = <Empty title={t('No ACLs yet')}>{t('Create ACLs to give a principal access.')}</Empty>;
  return (
    <Card>
      <FilterBar label={t('Search ACLs')}>
        <span className="actions">
          <Action label={t('Create ACLs')} className="primary">
            <AclDialog />
          </Action>
        </span>
      </FilterBar>
      <Table<Acl>
        rows={useFiltered(acls, describeAcl)}
        rowId={describeAcl}
        empty={acls.length > 0 ? <NoMatch /> : noAcls}
        csvName="acls"
        columns={[
          textColumn(t('Principal'), ({ principal }) => principal),
          textColumn(
            t('Permission'),
            ({ permission }) => permission,
            ({ permission }) => <Badge tone={permission === 'ALLOW' ? 'good' : 'critical'}>{permission}</Badge>,
          ),
          textColumn(t('Operation'), ({ operation }) => operation),
          textColumn(t('Resource type'), ({ resourceType }) => resourceType),
          textColumn(t('Resource name'), ({ resourceName }) => resourceName),
          textColumn(t('Pattern'), ({ patternType }) => patternType),
          textColumn(t('Host'), ({ host }) => host),
          actionsColumn((acl) => (
            <Action label={t('Delete')} className="link danger">
              <DeleteDialog acl={acl} />
            </Action>
          )),
        ]}
      />
    </Card>
  );
}

const appliesTo = (topic: string, { resourceType, resourceName, patternType }: Acl) =>
  resourceType === 'TOPIC' &&
  (patternType === 'PREFIXED' ? topic.startsWith(resourceName) : resourceName === topic || resourceName === '*');

/** All ACLs, or those that apply to a topic. */
export function Acls({ topic }: { topic?: string }) {
  const isShown = (acl: Acl) => topic === undefined || appliesTo(topic, acl);
  const disabled = (
    <Card>
      <Empty title={t('This cluster has no authorizer')}>
        {t('Set authorizer.class.name on its nodes to use ACLs.')}
      </Empty>
    </Card>
  );
  return (
    <Loaded query={useApi(['acls'], () => api.GET('/acls'))}>
      {({ acls, enabled }) => (enabled ? <AclTable acls={acls.filter(isShown)} /> : disabled)}
    </Loaded>
  );
}

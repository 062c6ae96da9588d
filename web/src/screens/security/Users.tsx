import { change } from '../../api/changes';
import { api, at } from '../../api/client';
import { useApi } from '../../api/queries';
import type { ScramUser } from '../../api/types';
import { ChangeDialog } from '../../components/ChangeDialog';
import { Action } from '../../components/Dialog';
import { FilterBar, NoMatch, useFiltered } from '../../components/Filter';
import { Input, Select } from '../../components/Inputs';
import { Card } from '../../components/Page';
import { Empty, Loaded } from '../../components/States';
import { actionsColumn, numberColumn, Table, textColumn } from '../../components/Table';
import { t } from '../../i18n';
import { useFields } from '../../lib/useFields';

const ROUTE = '/users/{user}/{mechanism}';
const idOf = ({ user, mechanism }: ScramUser) => `${user} ${mechanism}`;

function PasswordDialog({ existing }: { existing?: ScramUser }) {
  const [{ user, mechanism, password }, field] = useFields({
    user: '',
    mechanism: 'SCRAM-SHA-512',
    password: '',
    ...existing,
  });
  const save = change.PUT(ROUTE, {
    ...at({ user: existing ? user : user.trim(), mechanism }),
    body: { password, iterations: existing?.iterations, create: !existing },
  });
  return (
    <ChangeDialog title={existing ? t('Change password') : t('Create user')} requests={() => [save]}>
      <div className="fields">
        <Input label={t('User')} {...field('user')} disabled={!!existing} required />
        <Select
          label={t('Mechanism')}
          options={existing ? [mechanism] : ['SCRAM-SHA-256', 'SCRAM-SHA-512']}
          {...field('mechanism')}
        />
      </div>
      <Input label={t('Password')} type="password" autoComplete="new-password" {...field('password')} required />
    </ChangeDialog>
  );
}

function UserActions({ credential }: { credential: ScramUser }) {
  const { user, mechanism } = credential;
  return (
    <>
      <Action label={t('Change password')} className="link">
        <PasswordDialog existing={credential} />
      </Action>
      <Action label={t('Delete')} className="link danger">
        <ChangeDialog
          title={t('Delete user')}
          submitLabel={t('Delete')}
          requests={() => [change.DELETE(ROUTE, at({ user, mechanism }))]}
          previewAtOnce
        >
          <p>{t('The user can no longer log in with {mechanism}. Its ACLs are kept.', { mechanism })}</p>
        </ChangeDialog>
      </Action>
    </>
  );
}

function UserTable({ users }: { users: ScramUser[] }) {
  const noUsers = <Empty title={t('No SCRAM users yet')}>{t('Create one for each application that logs in.')}</Empty>;
  return (
    <Card>
      <FilterBar label={t('Search users')}>
        <span className="actions">
          <Action label={t('Create user')} className="primary">
            <PasswordDialog />
          </Action>
        </span>
      </FilterBar>
      <Table<ScramUser>
        rows={useFiltered(users, idOf)}
        rowId={idOf}
        empty={users.length > 0 ? <NoMatch /> : noUsers}
        columns={[
          textColumn(t('User'), ({ user }) => user),
          textColumn(t('Mechanism'), ({ mechanism }) => mechanism),
          numberColumn(t('Iterations'), ({ iterations }) => iterations),
          actionsColumn((credential) => <UserActions credential={credential} />),
        ]}
      />
    </Card>
  );
}

export function Users() {
  return (
    <Loaded query={useApi(['users'], () => api.GET('/users'))}>{({ users }) => <UserTable users={users} />}</Loaded>
  );
}

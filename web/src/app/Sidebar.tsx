import { useMutation } from '@tanstack/react-query';
import { useState } from 'react';
import { Link } from 'wouter';
import { api } from '../api/client';
import type { Cluster } from '../api/types';
import { Badge } from '../components/Badge';
import { Icon, type IconName } from '../components/Icon';
import { ErrorNotice } from '../components/States';
import { t, type Text } from '../i18n';
import { href, useSegments } from '../lib/location';
import { useCluster } from './cluster';
import { Brand, ClusterPicker, PreferencePickers } from './Pickers';

const SECTIONS: [IconName, Text][] = [
  ['overview', 'Overview'],
  ['flow', 'Data flow'],
  ['brokers', 'Brokers'],
  ['topics', 'Topics'],
  ['groups', 'Groups'],
  ['clients', 'Clients'],
  ['reassignment', 'Reassignment'],
  ['connect', 'Connect'],
  ['schemas', 'Schemas'],
  ['security', 'Security'],
];

/** These need a role in the whole cluster. */
const CLUSTER_SECTIONS: IconName[] = ['reassignment', 'security'];

const ROLES = { viewer: 'Viewer', operator: 'Operator', administrator: 'Administrator' } as const;

export function Sidebar({ clusters }: { clusters: Cluster[] }) {
  const cluster = useCluster();
  const [current = 'overview'] = useSegments();
  const sections = SECTIONS.filter(([section]) => !cluster.limited || !CLUSTER_SECTIONS.includes(section));
  // Loading the page again drops everything that this user has seen.
  const logOut = useMutation({ mutationFn: () => api.POST('/logout'), onSuccess: () => location.reload() });
  const [isOpen, setOpen] = useState(false); // on a phone
  return (
    <aside className={isOpen ? 'sidebar' : 'sidebar closed'}>
      <header className="row spread">
        <Brand />
        {clusters.length > 1 && <strong className="clip on-phone">{cluster.name}</strong>}
        <button type="button" className="on-phone" aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
          {t('Menu')}
        </button>
      </header>
      <ClusterPicker clusters={clusters} />
      {cluster.readOnly && <Badge>{t('Read-only')}</Badge>}
      {cluster.login === 'oidc' && cluster.role && <Badge>{t(ROLES[cluster.role])}</Badge>}
      <nav aria-label={t('Sections')}>
        {sections.map(([section, label]) => (
          <Link
            key={section}
            href={href(section === 'overview' ? [] : [section])}
            aria-current={section === current ? 'page' : undefined}
            onClick={() => setOpen(false)}
          >
            <Icon name={section} />
            {t(label)}
          </Link>
        ))}
      </nav>
      {cluster.user !== null && (
        <div className="row spread">
          <strong className="clip">{cluster.user}</strong>
          <button className="small" onClick={() => logOut.mutate()}>
            {t('Log out')}
          </button>
        </div>
      )}
      <ErrorNotice error={logOut.error} />
      <PreferencePickers />
    </aside>
  );
}

import { Link } from 'wouter';
import type { Problem } from '../../api/types';
import { NameLinks } from '../../components/Page';
import { Notice } from '../../components/States';
import { t, type Text } from '../../i18n';
import { formatCount } from '../../lib/format';
import { href } from '../../lib/location';

interface Advice {
  title: Text;
  nextStep: Text;
  /** The list that has all causes, and the filter that shows only them. */
  section: 'brokers' | 'topics' | 'groups' | 'connect';
  filter?: string;
}

const ADVICE: Record<Problem['kind'], Advice> = {
  cluster_unreachable: {
    title: 'The cluster does not respond',
    nextStep: 'Check that the brokers are running, and bootstrap.servers in the console settings.',
    section: 'brokers',
  },
  broker_down: {
    title: 'Brokers down: {count}',
    nextStep: 'Start the broker again. If it is gone for good, drain it under Reassignment.',
    section: 'brokers',
  },
  log_dir_offline: {
    title: 'Offline log directories: {count}',
    nextStep: 'Repair or replace the disk, then restart the broker.',
    section: 'brokers',
  },
  node_unhealthy: {
    title: 'Problems that keep nodes from taking writes: {count}',
    nextStep: 'Free space or repair the disk. Do not stop other nodes meanwhile.',
    section: 'brokers',
  },
  node_degraded: {
    title: 'Warnings from nodes: {count}',
    nextStep: 'The log of the node says what to do.',
    section: 'brokers',
  },
  disk_almost_full: {
    title: 'Disks over 90% full: {count}',
    nextStep: 'Shorten the retention of large topics, move partitions, or add space.',
    section: 'brokers',
  },
  no_active_controller: {
    title: 'There is no active controller',
    nextStep: 'Start a majority of the controllers.',
    section: 'brokers',
  },
  voter_down: {
    title: 'Controllers that do not respond: {count}',
    nextStep: 'Start them before the quorum loses its majority.',
    section: 'brokers',
  },
  offline_partitions: {
    title: 'Offline partitions: {count}',
    nextStep: 'They cannot be read or written. Start a broker that has an in-sync replica.',
    section: 'topics',
    filter: 'unhealthy',
  },
  under_replicated_partitions: {
    title: 'Under-replicated partitions: {count}',
    nextStep: 'Check the brokers that are missing from the ISR.',
    section: 'topics',
    filter: 'unhealthy',
  },
  hanging_transactions: {
    title: 'Hanging transactions: {count}',
    nextStep: 'They block read_committed consumers. Abort them with kafka-transactions.sh.',
    section: 'topics',
  },
  records_truncated: {
    title: 'Brokers that have truncated committed records: {count}',
    nextStep: 'They are saved for a limited time. Write them back with dohle restore-records.',
    section: 'brokers',
  },
  groups_behind: {
    title: 'Groups that fall behind: {count}',
    nextStep: 'Look for a stuck member, or add consumers.',
    section: 'groups',
    filter: 'lagging',
  },
  offsets_beyond_end: {
    title: 'Groups with an offset beyond the end of the log: {count}',
    nextStep: 'Their consumers will skip or repeat records. Reset the offsets.',
    section: 'groups',
  },
  failed_connectors: {
    title: 'Failed connectors: {count}',
    nextStep: 'Read the error, correct its cause, and restart the connector.',
    section: 'connect',
  },
};

function ProblemNotice({ problem: { kind, critical, count, names } }: { problem: Problem }) {
  const { title, nextStep, section, filter } = ADVICE[kind];
  // A controller need not be a broker, and then has no page.
  const isAboutNodes = kind === 'voter_down' || kind === 'node_unhealthy' || kind === 'node_degraded';
  const causes = isAboutNodes ? names.join(', ') : <NameLinks to={section} names={names} />;
  return (
    <Notice tone={critical ? 'critical' : 'warning'}>
      <div className="row">
        <strong>{t(title, { count: formatCount(count) })}</strong>
        <span className="muted">·</span>
        {causes}
        <Link className="actions" href={href([section], filter ? { [filter]: 1, internal: 1 } : {})}>
          {t('Show all')}
        </Link>
      </div>
      <span className="muted">{t(nextStep)}</span>
    </Notice>
  );
}

export function Problems({ problems, isComplete }: { problems: Problem[]; isComplete: boolean }) {
  if (problems.length > 0) return problems.map((problem) => <ProblemNotice key={problem.kind} problem={problem} />);
  if (!isComplete) return null;
  return (
    <Notice tone="good">
      <strong>{t('All is well.')}</strong>{' '}
      <span className="muted">{t('Every broker is up, every partition is in sync, and no group falls behind.')}</span>
    </Notice>
  );
}

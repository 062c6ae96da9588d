import { Link } from 'wouter';
import type { Gap, Problem } from '../../api/types';
import { NameLinks } from '../../components/Page';
import { GapLines, isFault, Notice } from '../../components/States';
import { t, type Text } from '../../i18n';
import { formatCount } from '../../lib/format';
import { href } from '../../lib/location';

interface Advice {
  title: Text;
  nextStep: Text;
  /** The list that has all causes, and the filter that shows only them. */
  section?: 'brokers' | 'topics' | 'groups' | 'connect' | 'clients';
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
    nextStep:
      'Start the broker again. If it is gone for good, drain it under Reassignment, and then unregister it on its page.',
    section: 'brokers',
  },
  broker_unresponsive: {
    title: 'Brokers that do not respond: {count}',
    nextStep: 'Check its process, its disks and the network. It may be stopping, or hang on a disk.',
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
  under_min_isr_partitions: {
    title: 'Partitions that reject writes: {count}',
    nextStep:
      'Fewer replicas are in sync than min.insync.replicas, so acks=all fails. Bring the missing replicas back.',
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
  uploads_blocked: {
    title: 'Partitions whose uploads fail or stand still: {count}',
    nextStep: 'Their segments stay on disk, which may fill up. Uploads resume when the cause is gone.',
    section: 'topics',
    filter: 'unhealthy',
  },
  deletions_blocked: {
    title: 'Tiered partitions whose old segments cannot be deleted: {count}',
    nextStep: 'Check that all brokers have the same object store and keys, and may read and delete objects.',
    section: 'topics',
    filter: 'unhealthy',
  },
  remote_reads_failing: {
    title: 'Partitions whose remote records cannot be read: {count}',
    nextStep: 'Check the object store. Restore a missing object, or move the consumers past it.',
    section: 'topics',
    filter: 'unhealthy',
  },
  records_truncated: {
    title: 'Brokers that have truncated committed records: {count}',
    nextStep: 'They are saved for a limited time. Write them back with dohle restore-records.',
    section: 'brokers',
  },
  groups_behind: {
    title: 'Groups that are behind: {count}',
    nextStep:
      'Check the member that owns the partition, or add consumers. If the delay is intended, mark the group as batch.',
    section: 'groups',
    filter: 'lagging',
  },
  stopped_groups: {
    title: 'Groups with records that no consumer reads: {count}',
    nextStep:
      'Start the consumers, or mark the group as batch or retired. If it no longer needs the topic, delete those offsets.',
    section: 'groups',
    filter: 'lagging',
  },
  offsets_beyond_end: {
    title: 'Groups with an offset beyond the end of the log: {count}',
    nextStep: 'Their consumers will skip or repeat records. Reset the offsets.',
    section: 'groups',
  },
  blocked_connectors: {
    title: 'Blocked connectors: {count}',
    nextStep: 'They copy nothing. Repair what they wait for, or restart them.',
    section: 'connect',
  },
  restarted_connectors: {
    title: 'Connectors that have recently failed and restarted: {count}',
    nextStep: 'The log of the worker has the error.',
    section: 'connect',
  },
  paused_connectors: {
    title: 'Paused or stopped sinks whose records are waiting: {count}',
    nextStep: 'Resume the connector. If it is no longer needed, stop it and mark its group as retired.',
    section: 'connect',
  },
  dead_letters: {
    title: 'Connectors that have recently skipped records: {count}',
    nextStep: 'Read the dead letter topic or the log of the worker, correct the cause, and resend the records.',
    section: 'connect',
  },
  share_dead_letters: {
    title: 'Topics with recent dead letters of share groups: {count}',
    nextStep: 'Read the topic, correct the cause, and resend the records.',
    section: 'topics',
  },
  connectors_behind: {
    title: 'Connectors that are behind: {count}',
    nextStep: 'Check the system that they copy from or to, or add tasks.',
    section: 'connect',
  },
  connector_warnings: {
    title: 'Warnings from connectors: {count}',
    nextStep: 'The page of the connector has the whole warning.',
    section: 'connect',
  },
  connect_unreachable: {
    title: 'Kafka Connect does not respond',
    nextStep: 'Check that the service is running and that the console can reach it.',
    section: 'connect',
  },
  registry_down: {
    title: 'Unavailable Schema Registry servers: {count}',
    nextStep: 'Start the registry. Without one, serializers and writes to validated topics can fail.',
  },
  worker_down: {
    title: 'Unavailable Connect workers: {count}',
    nextStep: 'Check that the service is running and that the console can reach it.',
  },
  mirror_unhealthy: {
    title: 'Mirrors that are stopped or behind: {count}',
    nextStep: 'The target may lack recent records. Check the log of the mirror.',
  },
  backup_unhealthy: {
    title: 'Backups that fail or are overdue: {count}',
    nextStep: 'Recent records may not be restorable. Check the log of the backup.',
  },
  failing_clients: {
    title: 'Clients whose requests fail: {count}',
    nextStep: 'Check the ACLs of the client, its records and the topic.',
    section: 'clients',
    filter: 'failing',
  },
  failing_logins: {
    title: 'Clients that cannot log in: {count}',
    nextStep: 'Check their passwords, certificates and security.protocol.',
  },
  unread_records_deleted: {
    title: 'Partitions whose records were deleted unread: {count}',
    nextStep:
      'Restore the records if the group needs them, and lengthen the retention. Then restart or reset the group.',
    section: 'groups',
  },
  late_records_dropped: {
    title: 'Partitions whose late records Streams dropped within a day: {count}',
    nextStep: 'Lengthen the grace period, or keep such records with late.records.topic.name.',
    section: 'groups',
  },
  failed_connectors: {
    title: 'Failed connectors: {count}',
    nextStep: 'Read the error, correct its cause, and restart the connector.',
    section: 'connect',
  },
};

function ProblemLine({ problem: { kind, critical, count, names, details } }: { problem: Problem }) {
  const { title, section, filter } = ADVICE[kind];
  // A controller need not be a broker, and then has no page.
  const isAboutNodes = kind === 'voter_down' || kind === 'node_unhealthy' || kind === 'node_degraded';
  return (
    <>
      <div className="row">
        <strong className={critical ? 'invalid' : undefined}>{t(title, { count: formatCount(count) })}</strong>
        {names.length > 0 && <span className="muted">·</span>}
        {isAboutNodes || !section || section === 'clients' ? (
          names.join(', ')
        ) : (
          <NameLinks to={section} names={names} />
        )}
        {section && (
          <Link className="actions" href={href([section], filter ? { [filter]: 1, internal: 1 } : {})}>
            {t('Show all')}
          </Link>
        )}
      </div>
      {details.map((detail) => (
        <div key={detail} className="clamp" title={detail}>
          {detail}
        </div>
      ))}
    </>
  );
}

function ProblemNotice({ problem, symptoms }: { problem: Problem; symptoms: Problem[] }) {
  return (
    <Notice tone={[problem, ...symptoms].some(({ critical }) => critical) ? 'critical' : 'warning'}>
      <ProblemLine problem={problem} />
      <span className="muted">{t(ADVICE[problem.kind].nextStep)}</span>
      {symptoms.length > 0 && (
        <ul className="symptoms" aria-label={t('Effects')}>
          {symptoms.map((symptom) => (
            <li key={symptom.kind}>
              <ProblemLine problem={symptom} />
            </li>
          ))}
        </ul>
      )}
    </Notice>
  );
}

/** One notice for each cause. Without problems the verdict is good only if nothing is missing. */
export function Problems({ problems, gaps, isCurrent }: { problems: Problem[]; gaps: Gap[]; isCurrent: boolean }) {
  if (problems.length > 0) {
    return (
      <>
        {problems
          .filter(({ cause }) => cause === null)
          .map((problem) => (
            <ProblemNotice
              key={problem.kind}
              problem={problem}
              symptoms={problems.filter(({ cause }) => cause === problem.kind)}
            />
          ))}
        {gaps.length > 0 && (
          <div className="muted">
            <GapLines gaps={gaps} />
          </div>
        )}
      </>
    );
  }
  if (!isCurrent) return null;
  if (gaps.length > 0) {
    return (
      <Notice tone={gaps.some(isFault) ? 'warning' : 'neutral'}>
        <strong>{t('No problem was found, but some things are unknown.')}</strong>
        <GapLines gaps={gaps} />
      </Notice>
    );
  }
  return (
    <Notice tone="good">
      <strong>{t('All is well.')}</strong>{' '}
      <span className="muted">
        {t('Every broker is up, every partition is in sync, and every group and sink is up to date.')}
      </span>
    </Notice>
  );
}

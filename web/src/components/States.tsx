// What a screen shows instead of its data, or above it: loading, empty, failed, incomplete.
import type { UseQueryResult } from '@tanstack/react-query';
import type { ReactNode } from 'react';
import { ApiError } from '../api/client';
import type { Gap } from '../api/types';
import { t, type Text } from '../i18n';
import type { Tone } from './Badge';
import { Icon } from './Icon';

export function Notice({ tone = 'warning', children }: { tone?: Tone; children: ReactNode }) {
  return (
    <div className={`notice ${tone}`} role={tone === 'critical' ? 'alert' : 'status'}>
      <Icon name={tone === 'good' ? 'good' : tone === 'neutral' ? 'info' : 'warning'} />
      <div>{children}</div>
    </div>
  );
}

function nextStep(error: Error): string | undefined {
  if (!(error instanceof ApiError)) return undefined;
  if (error.status === 0) return t('Check that the console is running and that your network is up.');
  if (error.code.endsWith('AUTHORIZATION_FAILED')) return t('Ask an administrator for the missing ACL.');
  if (error.code === 'UNSUPPORTED_VERSION') return t('The brokers of this cluster do not support this.');
  if (error.status >= 502) return t('Check that the service is running and that the console can reach it.');
  return undefined;
}

export function ErrorNotice({
  error,
  tone = 'critical',
  children,
}: {
  error: Error | null;
  tone?: Tone;
  children?: ReactNode;
}) {
  if (!error) return null;
  return (
    <Notice tone={tone}>
      <strong className="lines">{error.message}</strong> {nextStep(error)} {children}
    </Notice>
  );
}

export function Empty({ title, children }: { title: string; children?: ReactNode }) {
  return (
    <div className="empty">
      <strong>{title}</strong>
      {children && <p>{children}</p>}
    </div>
  );
}

/** After a failed refresh the last data stays, unless it is gone or no longer permitted. */
export function Loaded<T>({ query, children }: { query: UseQueryResult<T>; children: (data: T) => ReactNode }) {
  const { data, error } = query;
  if (query.isPending) {
    return (
      <div className="empty loading" role="status">
        {t('Loading…')}
      </div>
    );
  }
  const isGone = error instanceof ApiError && (error.status === 403 || error.status === 404);
  const lacksRight = error instanceof ApiError && /AUTHORIZATION_FAILED$|^ROLE_REQUIRED$/.test(error.code);
  const hasData = data !== undefined && !isGone;
  return (
    <>
      <ErrorNotice error={error} tone={lacksRight ? 'neutral' : 'critical'}>
        {hasData && `${t('The data below may be out of date.')} `}
        <button type="button" className="link" onClick={() => void query.refetch()}>
          {t('Try again')}
        </button>
      </ErrorNotice>
      {hasData && children(data)}
    </>
  );
}

const MISSING: Record<Gap['part'], Text> = {
  cluster: 'The cluster does not respond; this is its last known state.',
  broker: 'Broker {broker} is down; its sizes, groups and clients may be missing.',
  offsets: 'Offsets from broker {broker} are missing.',
  log_dirs: 'Sizes from broker {broker} are missing.',
  groups: 'Groups from broker {broker} are missing.',
  metrics: 'Rates from broker {broker} are missing.',
  quorum: 'The state of the controller quorum is missing.',
  connect: 'The state of the connectors is missing.',
  topics: 'Some topics are missing.',
  health: 'The health of node {broker} is unknown.',
  transactions: 'Open transactions on broker {broker} are missing.',
  servers: 'Whether this mirror or backup is up to date is unknown:',
  clients: 'Some clients are missing.',
  client_traffic: 'Some brokers do not report their clients. Producers, rates and errors are missing.',
  client_overflow: 'Broker {broker} has seen too many clients to list them all.',
  awaited_topics: 'Applications may be failing, because they ask for these topics that do not exist:',
  upload_progress: 'Whether these tiered topics are being uploaded is unknown:',
  connector_progress: 'Whether these connectors make progress is unknown:',
  group_progress: 'These groups have partitions without a committed offset, so their progress is unknown:',
  group_loss: 'These groups may have lost records, because offsets were deleted that they have not committed:',
  group_lag:
    'How far these groups are behind is unknown. Their next records cannot be read, or have timestamps in the future:',
  group_marks: 'The marks of batch and retired groups cannot be read.',
  connector_wait: 'These connectors are waiting, and may be blocked:',
};

const HIDDEN: Partial<Record<Gap['part'], Text>> = {
  topics: 'other topics',
  groups: 'other groups',
  group_marks: 'the marks of groups',
  log_dirs: 'sizes and disks',
  quorum: 'the health of the nodes',
  transactions: 'open transactions',
  connect: 'connectors',
  servers: 'other servers',
  clients: 'clients',
};

/** A missing right is no fault, and neither is a worker or group that reports no progress. */
export const isFault = ({ denied, part }: Gap) => !denied && !part.endsWith('_progress') && part !== 'client_traffic';

export function GapLines({ gaps }: { gaps: Gap[] }) {
  const hidden = new Set(gaps.filter(({ denied }) => denied).map(({ part }) => t(HIDDEN[part] ?? 'other topics')));
  return (
    <>
      {gaps
        .filter(({ denied }) => !denied)
        .map(({ part, broker, message }) => (
          <div key={`${part} ${broker}`}>
            {t(MISSING[part], { broker: broker ?? '?' })}{' '}
            {part !== 'broker' && <span className="muted">{message}</span>}
          </div>
        ))}
      {hidden.size > 0 && (
        <div>{t('Your role or ACLs do not let you see: {parts}.', { parts: [...hidden].join(', ') })}</div>
      )}
    </>
  );
}

export function Gaps({ gaps }: { gaps: Gap[] }) {
  if (gaps.length === 0) return null;
  const lines = <GapLines gaps={gaps} />;
  return gaps.some(isFault) ? <Notice>{lines}</Notice> : <div className="muted">{lines}</div>;
}

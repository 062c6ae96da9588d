import { Link } from 'wouter';
import { Notice } from '../../components/States';
import { t } from '../../i18n';
import { href } from '../../lib/location';

const MAX_NAMES = 5;

/** Not a problem, because the brokers cannot tell whether the applications need these topics. */
export function MissingTopics({ names }: { names: string[] }) {
  return (
    <Notice tone="neutral">
      <div className="row">
        <strong>{t('Clients look up topics that do not exist')}</strong>
        <span className="muted">·</span>
        <span className="links">
          {names.slice(0, MAX_NAMES).map((name) => (
            <Link key={name} href={href(['clients'], { q: `lookup ${name}` })}>
              {name}
            </Link>
          ))}
          {names.length > MAX_NAMES && (
            <Link href={href(['clients'], { q: 'lookup' })}>+{names.length - MAX_NAMES}</Link>
          )}
        </span>
      </div>
      <span className="muted">
        {t(
          'Whether they need them is unknown. Check for a mistyped name. Some libraries look up a deleted topic until the application restarts.',
        )}
      </span>
    </Notice>
  );
}

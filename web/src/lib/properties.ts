import { t } from '../i18n';
import { withoutUnit } from './units';

/** Lines of `name=value`. Throws for a line without a name, and for a duration or size without a unit. */
export function parseSettings(text: string): Record<string, string> {
  const lines = text.split('\n').map((line) => line.trim());
  return Object.fromEntries(
    lines
      .filter((line) => line !== '' && !line.startsWith('#'))
      .map((line) => {
        const equals = line.indexOf('=');
        if (equals < 1) throw new Error(t('Write name=value instead of: {line}', { line }));
        const name = line.slice(0, equals).trim();
        return [name, withoutUnit(name, line.slice(equals + 1).trim())];
      }),
  );
}

// Durations and sizes as people enter them, with the units of the command line.
import { t } from '../i18n';
import { formatBytes } from './format';
import { formatDuration } from './time';

type Units = Record<string, bigint>;

const DURATIONS: Units = { ms: 1n, s: 1000n, m: 60_000n, h: 3_600_000n, d: 86_400_000n };
const SIZES: Units = {
  B: 1n,
  KB: 10n ** 3n,
  MB: 10n ** 6n,
  GB: 10n ** 9n,
  TB: 10n ** 12n,
  KiB: 2n ** 10n,
  MiB: 2n ** 20n,
  GiB: 2n ** 30n,
  TiB: 2n ** 40n,
};
const MAX_LONG = 2n ** 63n - 1n;

function unitsOf(name: string): Units | undefined {
  if (name.endsWith('.ms')) return DURATIONS;
  return /\.bytes(\.per\.second)?$|_byte_rate$/.test(name) ? SIZES : undefined;
}

/** The units that a setting takes, as a hint. */
export function unitHint(name: string): string | undefined {
  const units = unitsOf(name);
  return units && t('With a unit: {units}', { units: Object.keys(units).join(', ') });
}

/** "7 d" for 604800000, without rounding. */
export function withUnit(name: string, value: string): string {
  const units = unitsOf(name);
  if (!units || !/^[1-9]\d*$/.test(value)) return value;
  const [unit, size] = Object.entries(units).findLast(([, size]) => BigInt(value) % size === 0n) ?? ['', 1n];
  return `${BigInt(value) / size} ${unit}`;
}

/** The value as Kafka takes it. Throws for a duration or size without a unit, other than 0 and the special -1 and -2. */
export function withoutUnit(name: string, text: string, label = name): string {
  const units = unitsOf(name);
  if (!units) return text;
  if (/^(0|-[12])$/.test(text.trim())) return text.trim();
  const [, whole = '', fraction = '', typed] = /^(\d+)(?:\.(\d+))?\s*([a-z]+)(?:\/s)?$/i.exec(text.trim()) ?? [];
  const size = Object.entries(units).find(([unit]) => unit.toLowerCase() === typed?.toLowerCase())?.[1];
  if (size === undefined) {
    const example = units === DURATIONS ? '7 d' : '10 MiB';
    throw new Error(
      `${t('{name} needs a number with a unit, such as {example}.', { name: label, example })} ${unitHint(name)}`,
    );
  }
  const value = (BigInt(whole + fraction) * size) / 10n ** BigInt(fraction.length);
  if (value > MAX_LONG) throw new Error(t('{name} is too large.', { name: label }));
  return String(value);
}

/** "7 days" for 604800000. */
export function readable(name: string, value: string | null | undefined): string | undefined {
  if (value === String(MAX_LONG) || (value === '-1' && /retention\.(ms|bytes)$/.test(name))) return t('unlimited');
  if (!/^\d{4,}$/.test(value ?? '')) return undefined;
  if (name.endsWith('.ms')) return formatDuration(Number(value));
  if (name.endsWith('byte_rate')) return `${formatBytes(Number(value))}/s`;
  return name.includes('bytes') ? formatBytes(Number(value)) : undefined;
}

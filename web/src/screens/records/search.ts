// A search as the URL holds it, and its steps on the server.
import { api, at, body } from '../../api/client';
import type { FieldFormat, KafkaRecord, RecordSearch } from '../../api/types';
import { parseIds } from '../../lib/format';

const PARAMETERS = [
  'from',
  'offset',
  'time',
  'partitions',
  'q',
  'in',
  'regex',
  'case',
  'uncommitted',
  'key',
  'value',
  'filter',
  'until',
  'columns',
] as const;
export type SearchParams = Record<(typeof PARAMETERS)[number], string>;

export function readParams(query: URLSearchParams): SearchParams {
  return Object.fromEntries(PARAMETERS.map((name) => [name, query.get(name) ?? ''])) as SearchParams;
}

/** Commas separate the paths, except within quotes. */
const splitColumns = (text: string) =>
  (text.match(/(?:"(?:[^"\\]|\\.)*"|'[^']*'|[^,])+/g) ?? []).map((path) => path.trim()).filter(Boolean);

/** The server rejects values that a hand-written URL got wrong. */
export function toRequest(params: SearchParams): RecordSearch {
  return {
    from: (params.from || 'newest') as RecordSearch['from'],
    offset: params.offset || undefined,
    time: params.time || undefined,
    endTime: params.until || undefined,
    filter: params.filter,
    columns: [...new Set(splitColumns(params.columns))],
    partitions: parseIds(params.partitions),
    search: params.q,
    searchIn: params.in ? [params.in as 'key' | 'value' | 'headers'] : undefined,
    regex: params.regex !== '',
    matchCase: params.case !== '',
    uncommitted: params.uncommitted !== '',
    keyFormat: (params.key || 'auto') as FieldFormat,
    valueFormat: (params.value || 'auto') as FieldFormat,
  };
}

export function searchStep(topic: string, request: RecordSearch, signal?: AbortSignal) {
  return body(
    api.POST('/topics/{topic}/records/search', { ...at({ topic }), body: { ...request, plain: true }, signal }),
  );
}

export const recordId = ({ partition, offset }: KafkaRecord) => `${partition}:${offset}`;

/** Oldest first: by time, and by position where the times are equal. */
export function compareRecords(a: KafkaRecord, b: KafkaRecord): number {
  return (
    Number(a.timestamp) - Number(b.timestamp) ||
    a.partition - b.partition ||
    Number(BigInt(a.offset) - BigInt(b.offset))
  );
}

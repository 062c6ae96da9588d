// An export in steps. The server writes the lines, as `dohle consume` does, and keeps nothing between the steps.
import type { RecordPage, RecordSearch } from '../../api/types';
import { t } from '../../i18n';
import { formatCount } from '../../lib/format';
import { searchStep } from './search';

const FIRST_STEP_RECORDS = 200;
const STEP_RECORDS = 20_000;
const MAX_BYTES = 256 << 20;
const POSITION_COLUMNS = ['timestamp', 'partition', 'offset', 'key'];

export interface ExportJob {
  topic: string;
  search: RecordSearch;
  format: NonNullable<RecordSearch['format']>;
  maxRecords: number;
  signal: AbortSignal;
  onProgress: (records: number) => void;
}

export interface ExportedFile {
  parts: BlobPart[];
  count: number;
  /** Why matching records may be missing; empty if the file is complete. */
  omissions: string[];
}

function omissionsOf({ errors, openTransactions, filterError, hasSkippedDeleted }: RecordPage): string[] {
  return [
    ...errors.map((error) => t('Partition {partition} could not be read: {message}', error)),
    ...openTransactions.map((place) =>
      t('An open transaction holds back partition {partition} from offset {offset}.', place),
    ),
    ...(filterError ? [t('Records that cannot be decoded were skipped by the filter.')] : []),
    ...(hasSkippedDeleted ? [t('Records were deleted before they were read.')] : []),
  ];
}

function requestOf({ search, format, maxRecords }: ExportJob): RecordSearch {
  const chosen = search.columns?.length ? search.columns : ['value.*'];
  // A log is read faster from its start.
  const from = search.from === 'newest' && maxRecords === Infinity ? 'oldest' : search.from;
  return { ...search, from, format, export: true, columns: [...new Set([...POSITION_COLUMNS, ...chosen])] };
}

/** The CSV columns of `value.*` are known only after all records are read, so a new one takes another pass. */
export async function exportRecords(job: ExportJob, knownMembers: string[] = []): Promise<ExportedFile> {
  const request = requestOf(job);
  const isBackward = request.from === 'newest';
  const blocks: Blob[] = [];
  const omissions = new Set<string>();
  let layout = { header: '', members: knownMembers };
  let [count, bytes] = [0, 0];
  for (let cursor: string | null | undefined; cursor !== null;) {
    const room = job.maxRecords - count;
    const isFirst = cursor === undefined;
    // One more than the maximum shows whether the file is complete.
    const limit = Math.min(isFirst ? FIRST_STEP_RECORDS : STEP_RECORDS, room + 1);
    const page = await searchStep(job.topic, { ...request, cursor, limit, members: layout.members }, job.signal);
    if (page.registryError) throw new Error(page.registryError);
    layout = page.file ?? layout;
    if (isFirst && layout.members.length > knownMembers.length) break;
    const lines = page.lines.slice(0, room);
    const block = new Blob(isBackward ? lines.toReversed() : lines);
    blocks.push(block);
    count += lines.length;
    bytes += block.size;
    cursor = page.cursor;
    job.onProgress(count);
    for (const omission of omissionsOf(page)) omissions.add(omission);
    if (page.lines.length > room) {
      omissions.add(t('More than {count} records match.', { count: formatCount(count) }));
      break;
    }
    if (bytes > MAX_BYTES && cursor !== null) {
      omissions.add(t('The file has reached 256 MiB. Narrow the search, or use dohle consume.'));
      break;
    }
  }
  if (layout.members.length > knownMembers.length) return exportRecords(job, layout.members);
  return { parts: [layout.header, ...(isBackward ? blocks.toReversed() : blocks)], count, omissions: [...omissions] };
}

import { useCallback, useEffect, useRef, useState } from 'react';
import { appliedChanges } from '../../api/changes';
import type { KafkaRecord, RecordPage, RecordSearch } from '../../api/types';
import { compareRecords, searchStep } from './search';

const PAGE_RECORDS = 50;
const TAIL_STEP_RECORDS = 500;
const TAIL_PAUSE_MS = 500;
export const MAX_KEPT_RECORDS = 1000;

export interface SearchState {
  records: KafkaRecord[];
  isRunning: boolean;
  /** Undefined before the first step, and null after the last. */
  cursor?: string | null;
  hasDropped: boolean;
  scannedRecords: number;
  scannedBytes: number;
  totalOffsets?: number;
  offsetsLeft: number;
  partitionErrors: Record<number, string>;
  openTransactions: RecordPage['openTransactions'];
  unorderedPartitions: number[];
  hasAllMasks: boolean;
  /** The fields that the filter has looked for, and whether a record had them. */
  filterFields: Map<string, boolean>;
  registryError: string | null;
  filterError: string | null;
  error: Error | null;
}

const START: SearchState = {
  records: [],
  isRunning: true,
  hasDropped: false,
  scannedRecords: 0,
  scannedBytes: 0,
  offsetsLeft: 0,
  partitionErrors: {},
  openTransactions: [],
  unorderedPartitions: [],
  hasAllMasks: false,
  filterFields: new Map(),
  registryError: null,
  filterError: null,
  error: null,
};

function withPage(state: SearchState, page: RecordPage, { from }: RecordSearch): SearchState {
  const isTail = from === 'tail';
  const isFirst = state.cursor === undefined;
  // The records that were read first are the first to go.
  const all = [...state.records, ...page.records];
  const errors = Object.fromEntries(page.errors.map(({ partition, message }) => [partition, message]));
  const filterFields = new Map(state.filterFields);
  for (const { name, found } of page.filterFields) filterFields.set(name, found || !!filterFields.get(name));
  return {
    ...state,
    records: page.records.length > 0 ? all.slice(-MAX_KEPT_RECORDS) : state.records,
    hasDropped: state.hasDropped || all.length > MAX_KEPT_RECORDS,
    cursor: page.cursor,
    scannedRecords: state.scannedRecords + page.scannedRecords,
    scannedBytes: state.scannedBytes + page.scannedBytes,
    totalOffsets: state.totalOffsets ?? Number(page.offsetsBefore),
    offsetsLeft: Number(page.offsetsAfter),
    // A tail tries a failed partition again; a search skips it.
    partitionErrors: isTail ? errors : { ...state.partitionErrors, ...errors },
    openTransactions: isTail || isFirst ? page.openTransactions : state.openTransactions,
    unorderedPartitions: [...new Set([...state.unorderedPartitions, ...page.unorderedPartitions])],
    hasAllMasks: state.hasAllMasks || page.hasAllMasks,
    filterFields,
    registryError: page.registryError ?? state.registryError,
    filterError: state.filterError ?? page.filterError,
  };
}

/** The order in which records are shown. A seek by offset keeps the order of the log. */
export function displayOrder(records: KafkaRecord[], { from }: RecordSearch): KafkaRecord[] {
  if (from === 'offset') return records;
  return [...records].sort(from === 'newest' || from === 'tail' ? (a, b) => compareRecords(b, a) : compareRecords);
}

/**
 * Runs steps of the search until it has a page of records; a tail runs until it is stopped. The server keeps nothing
 * between steps, so leaving the screen ends the search. The component must be keyed by `topic` and `request`.
 */
export function useRecordSearch(topic: string, request: RecordSearch) {
  const [state, setState] = useState(START);
  const running = useRef<AbortController>(null);

  const run = useCallback(
    async (cursor?: string | null) => {
      running.current?.abort();
      const { signal } = (running.current = new AbortController());
      const isTail = request.from === 'tail';
      let error: Error | null = null;
      setState((state) => ({ ...state, isRunning: true, error }));
      try {
        for (let found = 0; cursor !== null && (isTail || found < PAGE_RECORDS);) {
          const limit = isTail ? TAIL_STEP_RECORDS : PAGE_RECORDS - found;
          const page = await searchStep(topic, { ...request, limit, cursor }, signal);
          signal.throwIfAborted();
          setState((state) => withPage(state, page, request));
          found += page.records.length;
          cursor = page.cursor;
          if (isTail && page.scannedRecords < limit) await new Promise((done) => setTimeout(done, TAIL_PAUSE_MS));
        }
      } catch (failure) {
        error = failure as Error;
      }
      if (!signal.aborted) setState((state) => ({ ...state, isRunning: false, error }));
    },
    [topic, request],
  );

  // The search starts again after records have been sent or deleted. A tail finds new ones by itself.
  const changes = appliedChanges.useValue();
  const restarts = request.from === 'tail' ? 0 : changes;
  useEffect(() => {
    setState(START);
    void run();
    return () => running.current?.abort();
  }, [run, restarts]);

  const stop = () => {
    running.current?.abort();
    setState((state) => ({ ...state, isRunning: false }));
  };
  return { state, stop, resume: () => void run(state.cursor) };
}

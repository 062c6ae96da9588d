import { useMemo, useState } from 'react';
import type { Field, KafkaRecord, RecordSearch } from '../../api/types';
import { Badge, Meter } from '../../components/Badge';
import { Action, CloseContext } from '../../components/Dialog';
import { Card } from '../../components/Page';
import { Empty, ErrorNotice, Notice } from '../../components/States';
import { Table } from '../../components/Table';
import { t } from '../../i18n';
import { formatBytes, formatCount } from '../../lib/format';
import { setQueryParams, useQueryParams } from '../../lib/location';
import { formatAge, formatTime } from '../../lib/time';
import { FieldLine } from './FieldContent';
import { ProduceDialog } from './ProduceDialog';
import { RecordDrawer } from './RecordDrawer';
import { readParams, recordId, toRequest, type SearchParams } from './search';
import { SearchForm } from './SearchForm';
import { displayOrder, MAX_KEPT_RECORDS, useRecordSearch, type SearchState } from './useRecordSearch';

function Preview({ field }: { field: Field | null }) {
  if (!field) return <em className="muted">null</em>;
  return (
    <>
      {(field.format === 'hex' || field.schemaType) && <Badge>{field.schemaType ?? 'hex'}</Badge>}{' '}
      {field.error && (
        <span title={field.error}>
          <Badge tone="warning">{field.format === 'hex' ? t('Not decoded') : t('Incomplete')}</Badge>{' '}
        </span>
      )}
      <FieldLine field={field} />
    </>
  );
}

function RecordTable(props: { records: KafkaRecord[]; request: RecordSearch; onOpen: (record: KafkaRecord) => void }) {
  const { records, request, onOpen } = props;
  const isTail = request.from === 'tail';
  const fieldColumns = (request.columns ?? []).map((title, index) => ({
    title,
    cell: ({ columns }: KafkaRecord) => <code className="clip">{columns[index]}</code>,
  }));
  return (
    <Table
      rows={records}
      rowId={recordId}
      pageSize={isTail ? undefined : MAX_KEPT_RECORDS}
      onRowClick={onOpen}
      columns={[
        {
          title: t('Time'),
          cell: ({ timestamp }) => (
            <span title={timestamp ? formatAge(timestamp) : undefined}>{formatTime(timestamp)}</span>
          ),
        },
        { title: t('Partition'), kind: 'number', cell: ({ partition }) => partition },
        // The click reaches the row; the button is there for the keyboard.
        { title: t('Offset'), kind: 'number', cell: ({ offset }) => <button className="link">{offset}</button> },
        {
          title: t('Key'),
          cell: ({ key }) => (
            <span className="clip">
              <Preview field={key} />
            </span>
          ),
        },
        ...fieldColumns,
        { title: t('Value'), kind: 'fill', cell: ({ value }) => <Preview field={value} /> },
        records.some(({ headerCount }) => headerCount > 0) && {
          title: t('Headers'),
          kind: 'number',
          cell: ({ headerCount }) => headerCount || '',
        },
        { title: t('Size'), kind: 'number', cell: ({ value }) => formatBytes(value?.size) },
      ]}
    />
  );
}

function Progress({ state, isTail }: { state: SearchState; isTail: boolean }) {
  const { records, scannedRecords, scannedBytes, totalOffsets, offsetsLeft, isRunning, hasDropped } = state;
  const share = totalOffsets ? 1 - offsetsLeft / totalOffsets : 0;
  const counts = {
    shown: formatCount(records.length),
    scanned: formatCount(scannedRecords),
    bytes: formatBytes(scannedBytes),
  };
  return (
    <>
      {isRunning && isTail && <Badge tone="good">{t('Live')}</Badge>}
      {isRunning && !isTail && <Meter share={share} label={`${Math.floor(share * 100)}%`} />}
      <span className="muted">
        {t('{shown} shown · {scanned} scanned ({bytes})', counts)}
        {hasDropped && ` · ${t('Records that were read earlier are no longer shown.')}`}
      </span>
    </>
  );
}

function Warnings({ state }: { state: SearchState }) {
  const { error, partitionErrors, openTransactions, unorderedPartitions, hasAllMasks, registryError } = state;
  const missingFields = [...state.filterFields].flatMap(([name, isFound]) => (isFound ? [] : [name]));
  const failed = Object.entries(partitionErrors);
  return (
    <>
      <ErrorNotice error={error} />
      {failed.length > 0 && (
        <Notice>
          {t('Records of these partitions are missing: {partitions}.', {
            partitions: failed.map(([id]) => id).join(', '),
          })}{' '}
          <span className="muted">{[...new Set(failed.map(([, message]) => message))].join(' ')}</span>
        </Notice>
      )}
      {openTransactions.length > 0 && (
        <Notice>
          {t('Records behind an open transaction are not shown until it ends: {places}.', {
            places: openTransactions.map((place) => t('partition {partition} from offset {offset}', place)).join(', '),
          })}{' '}
          <button className="link" onClick={() => setQueryParams({ uncommitted: '1' }, { replace: false })}>
            {t('Show uncommitted records')}
          </button>
        </Notice>
      )}
      {unorderedPartitions.length > 0 && (
        <Notice>
          {t('Newer records follow on later pages, because timestamps are out of order in partition {partitions}.', {
            partitions: unorderedPartitions.join(', '),
          })}
        </Notice>
      )}
      {missingFields.length > 0 && (
        <Notice>
          {t('No scanned record has the field {names}. Names are case-sensitive.', { names: missingFields.join(', ') })}
        </Notice>
      )}
      {hasAllMasks && (
        <Notice>{t('Connect does not respond. This topic may have its dead letters, so all masks apply.')}</Notice>
      )}
      {state.filterError && !registryError && (
        <Notice>
          {t('Records that cannot be decoded were skipped by the filter.')}{' '}
          <span className="muted">{state.filterError}</span>
        </Notice>
      )}
      {registryError && (
        <Notice>
          {t('Records with a schema are not decoded.')} <span className="muted">{registryError}</span>
        </Notice>
      )}
    </>
  );
}

function hintFor({ totalOffsets }: SearchState, { from, time, endTime }: RecordSearch): string {
  if (from === 'time' && Number(endTime) <= Number(time)) return t('The search ends before it starts.');
  if ((from === 'time' || from === 'offset') && totalOffsets === 0)
    return t('The search starts after the last record.');
  return t('Change the search or where it starts, or produce a record.');
}

function NoRecords({ state, request }: { state: SearchState; request: RecordSearch }) {
  if (state.isRunning) return <Empty title={request.from === 'tail' ? t('Waiting for new records…') : t('Loading…')} />;
  if (state.cursor !== null) return <Empty title={t('No records so far')} />;
  return <Empty title={t('No records')}>{hintFor(state, request)}</Empty>;
}

function Results({ topic, params }: { topic: string; params: SearchParams }) {
  const [request] = useState(() => toRequest(params));
  const { state, stop, resume } = useRecordSearch(topic, request);
  const records = useMemo(() => displayOrder(state.records, request), [state.records, request]);
  const [opened, setOpened] = useState<KafkaRecord>();
  const isTail = request.from === 'tail';
  const canResume = !state.isRunning && state.cursor !== null;
  return (
    <>
      <Warnings state={state} />
      <Card>
        <div className="row toolbar">
          <Progress state={state} isTail={isTail} />
          <span className="row actions">
            {state.isRunning && <button onClick={stop}>{t('Stop')}</button>}
            {canResume && isTail && <button onClick={resume}>{t('Resume')}</button>}
            <Action right="produce" label={t('Produce')}>
              <ProduceDialog topic={topic} />
            </Action>
          </span>
        </div>
        {records.length > 0 ? (
          <RecordTable records={records} request={request} onOpen={setOpened} />
        ) : (
          <NoRecords state={state} request={request} />
        )}
        {canResume && !isTail && (
          <footer className="row pager">
            <button className="small" onClick={resume}>
              {t('Load more')}
            </button>
          </footer>
        )}
      </Card>
      <CloseContext value={() => setOpened(undefined)}>
        {opened && <RecordDrawer topic={topic} record={opened} />}
      </CloseContext>
    </>
  );
}

export function Records({ topic }: { topic: string }) {
  const params = readParams(useQueryParams());
  const paramsKey = JSON.stringify(params);
  const [runs, setRuns] = useState(0);
  const runAgain = () => setRuns((runs) => runs + 1);
  const search = (next: SearchParams) =>
    JSON.stringify(next) === paramsKey ? runAgain() : setQueryParams(next, { replace: false });
  return (
    <>
      <SearchForm topic={topic} params={params} onSearch={search} />
      <Results key={`${runs} ${paramsKey}`} topic={topic} params={params} />
    </>
  );
}

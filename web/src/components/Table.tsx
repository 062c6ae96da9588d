import {
  createPaginatedRowModel,
  createSortedRowModel,
  rowPaginationFeature,
  rowSortingFeature,
  tableFeatures,
  useTable,
  type Row,
  type SortingState,
} from '@tanstack/react-table';
import { useMemo, useState, type ReactNode } from 'react';
import { t } from '../i18n';
import { formatCount, UNKNOWN } from '../lib/format';
import { CsvButton } from './CsvButton';
import { Empty } from './States';

type Value = string | number | bigint | null | undefined;

export interface Column<T> {
  title: string;
  /** For sorting and CSV, and shown unless there is a `cell`. */
  value?: (row: T) => Value;
  cell?: (row: T) => ReactNode;
  /** `number` aligns right; `fill` takes the free width and cuts off what does not fit. */
  kind?: 'number' | 'fill' | 'actions';
  hint?: string;
}

export const textColumn = <T,>(title: string, value: (row: T) => Value, cell?: (row: T) => ReactNode): Column<T> => ({
  title,
  value,
  cell,
});

export const numberColumn = <T,>(
  title: string,
  value: (row: T) => number | bigint | null | undefined,
  cell: (row: T) => ReactNode = (row) => formatCount(value(row)),
): Column<T> => ({ title, value, cell, kind: 'number' });

export const actionsColumn = <T,>(cell: (row: T) => ReactNode): Column<T> => ({ title: '', cell, kind: 'actions' });

interface TableProps<T> {
  /** Large lists should keep their identity between renders. */
  rows: T[];
  columns: (Column<T> | false)[];
  rowId: (row: T) => string | number;
  empty?: ReactNode;
  selection?: { selected: string[]; onChange: (selected: string[]) => void };
  /** Offers all rows as a CSV file of this name. */
  csvName?: string;
  pageSize?: number;
  onRowClick?: (row: T) => void;
}

const collator = new Intl.Collator('en', { numeric: true });

const features = tableFeatures({
  rowSortingFeature,
  rowPaginationFeature,
  sortedRowModel: createSortedRowModel(),
  paginatedRowModel: createPaginatedRowModel(),
});

type TableRow<T> = Row<typeof features, { item: T }>;

function compare<T>(left: TableRow<T>, right: TableRow<T>, column: string): number {
  const a = left.getValue<Value>(column) ?? -Infinity;
  const b = right.getValue<Value>(column) ?? -Infinity;
  if (typeof a === 'string' || typeof b === 'string') return collator.compare(String(a), String(b));
  return a < b ? -1 : Number(a > b);
}

/** Sorts all rows and renders one page of them, which keeps long lists quick. */
export function Table<T>({
  rows,
  rowId,
  empty,
  selection,
  csvName,
  pageSize = 50,
  onRowClick,
  ...props
}: TableProps<T>) {
  const columns = props.columns.filter((column) => column !== false);
  const [sorting, setSorting] = useState<SortingState>([]);
  const [wantedPage, setPage] = useState(0);
  const lastPage = Math.max(Math.ceil(rows.length / pageSize) - 1, 0);
  const page = Math.min(wantedPage, lastPage);
  // The library takes only objects, and a row may be a name.
  const data = useMemo(() => rows.map((item) => ({ item })), [rows]);
  const table = useTable({
    features,
    data,
    columns: columns.map(({ title, value, kind }, index) => ({
      id: title || String(index),
      accessorFn: ({ item }: { item: T }) => value?.(item) ?? null,
      enableSorting: value !== undefined,
      sortDescFirst: kind === 'number',
      sortFn: compare,
    })),
    state: { sorting, pagination: { pageIndex: page, pageSize } },
    onSortingChange: (updater) => {
      setSorting(updater);
      setPage(0);
    },
    getRowId: ({ item }) => String(rowId(item)),
    autoResetPageIndex: false,
  });
  if (rows.length === 0) return empty ?? <Empty title={t('Nothing to show')} />;

  const selected = new Set(selection?.selected);
  const checkbox = (label: string, ids: string[]) => {
    const isChecked = ids.every((id) => selected.has(id));
    const toggle = () => {
      for (const id of ids) selected[isChecked ? 'delete' : 'add'](id);
      selection?.onChange([...selected]);
    };
    return <input type="checkbox" aria-label={label} checked={isChecked} onChange={toggle} />;
  };
  const getCells = () => {
    const exported = columns.filter(({ value }) => value);
    const lines = table.getSortedRowModel().rows.map((row) => exported.map(({ value }) => value?.(row.original.item)));
    return [exported.map(({ title }) => title), ...lines];
  };

  return (
    <>
      <div className={onRowClick ? 'table clickable' : 'table'}>
        <table>
          <thead>
            <tr>
              {selection && (
                <th className="select">{checkbox(t('Select all'), Object.keys(table.getCoreRowModel().rowsById))}</th>
              )}
              {table.getAllColumns().map((column, index) => {
                const { title, kind, hint } = columns[index] ?? {};
                const order = column.getIsSorted();
                return (
                  <th key={column.id} className={kind} title={hint} aria-sort={order ? `${order}ending` : undefined}>
                    {column.getCanSort() ? (
                      <button type="button" onClick={column.getToggleSortingHandler()}>
                        {title}
                      </button>
                    ) : (
                      title || <span className="unseen">{t('Actions')}</span>
                    )}
                  </th>
                );
              })}
            </tr>
          </thead>
          <tbody>
            {table.getRowModel().rows.map(({ id, original: { item } }) => (
              <tr key={id} className={selected.has(id) ? 'selected' : undefined} onClick={() => onRowClick?.(item)}>
                {selection && <td className="select">{checkbox(t('Select {name}', { name: id }), [id])}</td>}
                {columns.map(({ title, cell, value, kind }, index) => {
                  const content = cell ? cell(item) : (value?.(item) ?? UNKNOWN);
                  return (
                    <td key={kind === 'actions' ? kind : index} className={kind} data-title={title}>
                      {kind ? content : <span className="cell">{content}</span>}
                    </td>
                  );
                })}
              </tr>
            ))}
          </tbody>
        </table>
      </div>
      {(lastPage > 0 || csvName) && (
        <Pager page={page} pageSize={pageSize} count={rows.length} onChange={setPage}>
          {csvName && <CsvButton name={csvName} getCells={getCells} />}
        </Pager>
      )}
    </>
  );
}

interface PagerProps {
  page: number;
  pageSize: number;
  count: number;
  onChange: (page: number) => void;
  children: ReactNode;
}

function Pager({ page, pageSize, count, onChange, children }: PagerProps) {
  const last = Math.min((page + 1) * pageSize, count);
  const range = { first: formatCount(page * pageSize + 1), last: formatCount(last), count: formatCount(count) };
  return (
    <footer className="row pager">
      <span className="muted">{t('{first}–{last} of {count}', range)}</span>
      {children}
      {count > pageSize && (
        <span className="row actions">
          <button type="button" className="small" disabled={page === 0} onClick={() => onChange(page - 1)}>
            {t('Previous')}
          </button>
          <button type="button" className="small" disabled={last === count} onClick={() => onChange(page + 1)}>
            {t('Next')}
          </button>
        </span>
      )}
    </footer>
  );
}

import { useMutation } from '@tanstack/react-query';
import { api, body } from '../api/client';
import { t } from '../i18n';
import { download } from '../lib/download';
import { ErrorNotice } from './States';

const ROWS_PER_REQUEST = 1000;
/** Excel reads UTF-8 only after it. */
const BYTE_ORDER_MARK = '\uFEFF';

/** The server writes the cells, by the same rules as those of records. */
async function downloadCsv(name: string, cells: unknown[][]) {
  const parts = [BYTE_ORDER_MARK];
  for (let start = 0; start < cells.length; start += ROWS_PER_REQUEST) {
    const rows = cells
      .slice(start, start + ROWS_PER_REQUEST)
      .map((row) => row.map((cell) => (typeof cell === 'bigint' ? String(cell) : cell)));
    parts.push((await body(api.POST('/csv', { body: { rows } }))).text);
  }
  download(`${name}.csv`, parts);
}

export function CsvButton({ name, getCells }: { name: string; getCells: () => unknown[][] }) {
  const save = useMutation({ mutationFn: () => downloadCsv(name, getCells()) });
  return (
    <>
      <button type="button" className="link" disabled={save.isPending} onClick={() => save.mutate()}>
        {t('Download CSV')}
      </button>
      <ErrorNotice error={save.error} />
    </>
  );
}

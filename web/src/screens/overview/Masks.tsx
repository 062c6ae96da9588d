import type { MaskedField } from '../../api/types';
import { Badge } from '../../components/Badge';
import { Card, NameLinks } from '../../components/Page';
import { numberColumn, Table, textColumn } from '../../components/Table';
import { t } from '../../i18n';

function MaskState({ row: { topics, foundIn, notFoundIn } }: { row: MaskedField }) {
  if (topics === 0) return <Badge tone="warning">{t('Matches no topic')}</Badge>;
  if (foundIn.length > 0) return <Badge tone="good">{t('Masked')}</Badge>;
  if (notFoundIn.length > 0) return <Badge tone="warning">{t('Matches no field')}</Badge>;
  return <Badge>{t('No record read yet')}</Badge>;
}

const topicsColumn = (title: string, member: 'foundIn' | 'notFoundIn') => ({
  title,
  cell: (row: MaskedField) => <NameLinks to="topics" names={row[member]} max={5} />,
});

/** What each field of each mask has matched. */
export function Masks({ masks }: { masks: MaskedField[] }) {
  return (
    <Card title={t('Masks')}>
      <Table<MaskedField>
        rows={masks}
        rowId={({ mask, field }) => `${mask} ${field}`}
        columns={[
          textColumn(t('Name'), ({ mask }) => mask),
          textColumn(t('Field'), ({ field }) => field),
          { title: t('State'), cell: (row) => <MaskState row={row} /> },
          numberColumn(t('Topics'), ({ topics }) => topics),
          topicsColumn(t('Found in'), 'foundIn'),
          topicsColumn(t('Not found in'), 'notFoundIn'),
        ]}
      />
    </Card>
  );
}

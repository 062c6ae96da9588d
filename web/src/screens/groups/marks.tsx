import { useState } from 'react';
import { api, at } from '../../api/client';
import type { Group, GroupMark } from '../../api/types';
import { Badge } from '../../components/Badge';
import { FormDialog } from '../../components/Dialog';
import { Input, Select } from '../../components/Inputs';
import { t, type Text } from '../../i18n';
import { formatDuration } from '../../lib/time';

const HOUR_MS = 3_600_000;
const DEFAULT_BATCH_HOURS = 48;

const EFFECTS: Record<GroupMark['mark'], Text> = {
  none: 'The overview reports the group as soon as its records wait too long.',
  batch: 'The group runs on a schedule. It is reported only when its records wait longer than this.',
  retired: 'The group keeps its offsets, and is not reported until it runs again.',
};

export function MarkBadge({ group: { mark, maxLagMs } }: { group: Group }) {
  if (!mark) return null;
  return (
    <Badge>
      {mark === 'retired' ? t('Retired') : t('Batch, up to {duration}', { duration: formatDuration(maxLagMs) })}
    </Badge>
  );
}

export function MarkDialog({ group }: { group: Group }) {
  const [mark, setMark] = useState<GroupMark['mark']>(group.mark ?? 'none');
  const [hours, setHours] = useState(String(group.maxLagMs ? group.maxLagMs / HOUR_MS : DEFAULT_BATCH_HOURS));
  const maxLagMs = Math.round(Number(hours) * HOUR_MS);
  const isBatch = mark === 'batch';
  const save = () =>
    api.PUT('/groups/{group}/mark', { ...at({ group: group.id }), body: isBatch ? { mark, maxLagMs } : { mark } });
  return (
    <FormDialog
      title={t('Mark group')}
      disabled={isBatch && !(Number.isSafeInteger(maxLagMs) && maxLagMs > 0)}
      onSubmit={save}
    >
      <Select
        label={t('Kind of group')}
        options={{ none: t('Continuous'), batch: t('Batch'), retired: t('Retired') }}
        value={mark}
        onChange={setMark}
      />
      {isBatch && <Input label={t('Maximum lag in hours')} inputMode="decimal" value={hours} onChange={setHours} />}
      <p>{t(EFFECTS[mark])}</p>
    </FormDialog>
  );
}

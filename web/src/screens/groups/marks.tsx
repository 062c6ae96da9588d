import { useState } from 'react';
import { change } from '../../api/changes';
import { at } from '../../api/client';
import type { Group, GroupMark } from '../../api/types';
import { Badge } from '../../components/Badge';
import { ChangeDialog } from '../../components/ChangeDialog';
import { Input, Select } from '../../components/Inputs';
import { t, type Text } from '../../i18n';
import { formatDuration } from '../../lib/time';
import { unitHint, withoutUnit, withUnit } from '../../lib/units';

/** The name of a setting selects its units. */
const DURATION = 'max.lag.ms';
const DEFAULT_BATCH_LAG_MS = 2 * 86_400_000;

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
  const [maxLag, setMaxLag] = useState(withUnit(DURATION, String(group.maxLagMs ?? DEFAULT_BATCH_LAG_MS)));
  const isBatch = mark === 'batch';
  const label = t('Maximum lag');
  const requests = () => {
    const body = isBatch ? { mark, maxLagMs: Number(withoutUnit(DURATION, maxLag, label)) } : { mark };
    return [change.PUT('/groups/{group}/mark', { ...at({ group: group.id }), body })];
  };
  return (
    <ChangeDialog title={t('Mark group')} requests={requests}>
      <Select
        label={t('Kind of group')}
        options={{ none: t('Continuous'), batch: t('Batch'), retired: t('Retired') }}
        value={mark}
        onChange={setMark}
      />
      {isBatch && <Input label={label} hint={unitHint(DURATION)} value={maxLag} onChange={setMaxLag} />}
      <p>{t(EFFECTS[mark])}</p>
    </ChangeDialog>
  );
}

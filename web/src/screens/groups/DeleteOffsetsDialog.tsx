import { useState } from 'react';
import { change } from '../../api/changes';
import { at } from '../../api/client';
import type { GroupOffset } from '../../api/types';
import { ChangeDialog } from '../../components/ChangeDialog';
import { Select } from '../../components/Inputs';
import { t } from '../../i18n';

export function DeleteOffsetsDialog({ group, offsets }: { group: string; offsets: GroupOffset[] }) {
  const topics = [...new Set(offsets.filter(({ committed }) => committed !== null).map(({ topic }) => topic))];
  const [topic, setTopic] = useState(topics[0] ?? '');
  const remove = change.POST('/groups/{group}/offsets/delete', { ...at({ group }), body: { topic } });
  return (
    <ChangeDialog
      title={t('Delete offsets')}
      submitLabel={t('Delete')}
      requests={() => (topic ? [remove] : [])}
      previewAtOnce
    >
      <Select label={t('Topic')} options={topics} value={topic} onChange={setTopic} />
      <p>{t('The group keeps its offsets for other topics. No member may be subscribed to this one.')}</p>
    </ChangeDialog>
  );
}

import { useQuery } from '@tanstack/react-query';
import { change } from '../../api/changes';
import { api, at, body } from '../../api/client';
import type { Group, OffsetReset } from '../../api/types';
import { ChangeDialog } from '../../components/ChangeDialog';
import { Input, IntegerInput, Select, TimeInput } from '../../components/Inputs';
import { ErrorNotice } from '../../components/States';
import { t } from '../../i18n';
import { formatCount, ID_LIST_PATTERN, parseIds, parseNames } from '../../lib/format';
import { useFields } from '../../lib/useFields';

const DEFAULT_TARGET = 'earliest' as OffsetReset['to'];

export function ResetDialog({ group }: { group: Group }) {
  const path = at({ group: group.id });
  const [form, field] = useFields({
    to: DEFAULT_TARGET,
    time: String(Date.now()),
    offset: '0',
    shift: '-1',
    topics: '',
    partitions: '',
  });
  const { to } = form;
  const reset: OffsetReset = {
    to,
    value: to === 'earliest' || to === 'latest' ? undefined : form[to],
    topics: parseNames(form.topics),
    partitions: parseIds(form.partitions),
  };
  // It is not refreshed, so that what gets committed is what the user has read.
  const preview = useQuery({
    queryKey: ['reset', group.id, reset],
    queryFn: () => body(api.POST('/groups/{group}/offsets/preview', { ...path, body: reset })),
    refetchInterval: false,
    refetchOnWindowFocus: false,
    gcTime: 0,
    enabled: reset.value === undefined || /^-?\d+$/.test(reset.value),
    staleTime: 'static',
  });
  const offsets = preview.data?.offsets.map(({ topic, partition, offset }) => ({ topic, partition, offset })) ?? [];
  const lag = preview.data?.offsets.reduce((total, one) => total + BigInt(one.lag ?? 0), 0n);
  return (
    <ChangeDialog
      title={t('Reset offsets')}
      submitLabel={t('Reset')}
      size="wide"
      requests={() =>
        offsets.length > 0 ? [change.PUT('/groups/{group}/offsets', { ...path, body: { offsets } })] : []
      }
      previewAtOnce
    >
      <div className="row bottom">
        <Select
          label={t('Reset to')}
          options={{
            earliest: t('Oldest'),
            latest: t('Newest'),
            time: t('Time'),
            offset: t('Offset'),
            shift: t('Shift by'),
          }}
          {...field('to')}
        />
        {to === 'time' && <TimeInput {...field('time')} />}
        {to === 'offset' && <IntegerInput label={t('Offset')} {...field('offset')} required />}
        {to === 'shift' && <IntegerInput label={t('Records')} pattern="-?\d+" {...field('shift')} required />}
        <div className="grow">
          <Input label={t('Topics')} placeholder={t('All')} {...field('topics')} />
        </div>
        <Input
          label={t('Partitions')}
          placeholder={t('All')}
          size={7}
          pattern={ID_LIST_PATTERN}
          {...field('partitions')}
        />
      </div>
      <ErrorNotice error={preview.error} />
      {preview.data && <p>{t('Lag in these partitions afterwards: {count}', { count: formatCount(lag) })}</p>}
    </ChangeDialog>
  );
}

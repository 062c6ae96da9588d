import { useState } from 'react';
import { Link } from 'wouter';
import { change } from '../../api/changes';
import { at } from '../../api/client';
import { ChangeDialog } from '../../components/ChangeDialog';
import { Action, NameList, Writable } from '../../components/Dialog';
import { Checkbox, Input, IntegerInput, Select, TextArea } from '../../components/Inputs';
import { Notice } from '../../components/States';
import { t } from '../../i18n';
import { ID_LIST_PATTERN, parseIds } from '../../lib/format';
import { goTo, href } from '../../lib/location';
import { parseSettings } from '../../lib/properties';
import { formatDuration } from '../../lib/time';
import { useFields } from '../../lib/useFields';
import { consequenceOfDeleting } from './internalTopics';
import { LastUsers } from './TopicUsers';

const DAY_MS = 86_400_000;
const optionalNumber = (text: string) => (text === '' ? undefined : Number(text));

export function CreateTopicDialog() {
  const [form, field] = useFields({ name: '', partitions: '', factor: '', cleanup: '', retention: '', settings: '' });
  const name = form.name.trim();
  const requests = () => {
    const configs = {
      ...(form.cleanup && { 'cleanup.policy': form.cleanup }),
      ...(form.retention && { 'retention.ms': form.retention }),
      ...parseSettings(form.settings),
    };
    const sizes = { partitions: optionalNumber(form.partitions), replicationFactor: optionalNumber(form.factor) };
    return [change.POST('/topics', { body: { name, ...sizes, configs } })];
  };
  const retentions = Object.fromEntries(
    [1, 7, 30, 365].map((days) => [`${days * DAY_MS}`, formatDuration(days * DAY_MS)]),
  );
  return (
    <ChangeDialog
      title={t('Create topic')}
      submitLabel={t('Create')}
      requests={requests}
      onDone={() => goTo(href(['topics', name]))}
    >
      <Input label={t('Name')} {...field('name')} required />
      <div className="fields">
        <IntegerInput label={t('Partitions')} placeholder={t('Cluster default')} {...field('partitions')} />
        <IntegerInput label={t('Replication factor')} placeholder={t('Cluster default')} {...field('factor')} />
      </div>
      <div className="fields">
        <Select
          label={t('Cleanup policy')}
          options={{
            '': t('Cluster default'),
            delete: 'delete',
            compact: 'compact',
            'compact,delete': 'compact,delete',
          }}
          {...field('cleanup')}
        />
        <Select
          label={t('Retention')}
          options={{ ...retentions, '-1': t('unlimited'), '': t('Cluster default') }}
          {...field('retention')}
        />
      </div>
      <TextArea
        label={t('Other settings')}
        hint={t('One name=value on each line, such as retention.ms=7d')}
        rows={3}
        {...field('settings')}
      />
    </ChangeDialog>
  );
}

interface Topics {
  names: string[];
}

function SettingsDialog({ names }: Topics) {
  const [text, setText] = useState('');
  const requests = () => {
    const body = { configs: parseSettings(text) };
    return names.map((topic) => change.PATCH('/topics/{topic}/configs', { ...at({ topic }), body }));
  };
  return (
    <ChangeDialog title={t('Change settings')} requests={requests}>
      <NameList names={names} />
      <TextArea
        label={t('Settings')}
        hint={t('One name=value on each line, such as retention.ms=7d')}
        value={text}
        onChange={setText}
        required
      />
    </ChangeDialog>
  );
}

function AddPartitionsDialog({ names }: Topics) {
  const [count, setCount] = useState('');
  const add = (topic: string) =>
    change.POST('/topics/{topic}/partitions', { ...at({ topic }), body: { count: Number(count) } });
  return (
    <ChangeDialog title={t('Add partitions')} requests={() => names.map(add)}>
      <NameList names={names} />
      <IntegerInput label={t('New total of partitions')} value={count} onChange={setCount} required />
      <p>{t('Partitions cannot be removed again.')}</p>
    </ChangeDialog>
  );
}

/** Whether deleting may go ahead, and the warning that the user has to accept first if a topic is internal. */
function useInternalWarning(names: string[]) {
  const [isAccepted, setAccepted] = useState(false);
  const lines = names.flatMap((name) => {
    const consequence = consequenceOfDeleting(name);
    return consequence ? [`${t('{name} is an internal topic.', { name })} ${t(consequence)}`] : [];
  });
  const warning = lines.length > 0 && (
    <>
      <Notice tone="critical">
        <div className="lines names">{lines.join('\n')}</div>
      </Notice>
      <Checkbox label={t('I accept the consequences')} value={isAccepted} onChange={setAccepted} />
    </>
  );
  return [lines.length === 0 || isAccepted, warning] as const;
}

function DeleteRecordsDialog({ names }: Topics) {
  const [mayDelete, warning] = useInternalWarning(names);
  const [form, field] = useFields({ partitions: '', before: '', allPartitions: false, allRecords: false });
  const body = {
    partitions: form.allPartitions ? ('all' as const) : (parseIds(form.partitions) ?? []),
    before: form.allRecords ? 'end' : form.before,
  };
  const remove = (topic: string) => change.POST('/topics/{topic}/delete-records', { ...at({ topic }), body });
  return (
    <ChangeDialog
      title={t('Delete records')}
      submitLabel={t('Delete')}
      disabled={!mayDelete}
      requests={() => names.map(remove)}
    >
      <NameList names={names} />
      {warning}
      <div className="fields">
        <Input
          label={t('Partitions')}
          pattern={ID_LIST_PATTERN}
          disabled={form.allPartitions}
          {...field('partitions')}
          required
        />
        <IntegerInput label={t('Before offset')} disabled={form.allRecords} {...field('before')} required />
      </div>
      <div className="fields">
        <Checkbox label={t('All partitions')} {...field('allPartitions')} />
        <Checkbox label={t('All records')} {...field('allRecords')} />
      </div>
    </ChangeDialog>
  );
}

function DeleteTopicsDialog({ names, isBulk }: Topics & { isBulk?: boolean }) {
  const [mayDelete, warning] = useInternalWarning(names);
  return (
    <ChangeDialog
      title={t('Delete topic')}
      submitLabel={t('Delete')}
      disabled={!mayDelete}
      requests={() => names.map((topic) => change.DELETE('/topics/{topic}', at({ topic })))}
      previewAtOnce
      onDone={() => (isBulk ? undefined : goTo(href(['topics'])))}
    >
      {warning}
      <LastUsers names={names} />
    </ChangeDialog>
  );
}

/** The same actions apply to one topic and to a selection. */
export function TopicActions({ names, isBulk }: Topics & { isBulk?: boolean }) {
  return (
    <>
      {isBulk && (
        <Action right="configureTopics" label={t('Change settings')}>
          <SettingsDialog names={names} />
        </Action>
      )}
      <Action right="addPartitions" label={t('Add partitions')}>
        <AddPartitionsDialog names={names} />
      </Action>
      {/* In the fragment, because a long selection would not fit into a request line. */}
      <Writable right="reassign">
        <Link className="button" href={`${href(['reassignment', 'plan'])}#${names.join(',')}`}>
          {t('Reassign')}
        </Link>
      </Writable>
      <Action right="deleteTopics" label={t('Delete records')} className="danger">
        <DeleteRecordsDialog names={names} />
      </Action>
      <Action right="deleteTopics" label={t('Delete topic')} className="danger">
        <DeleteTopicsDialog names={names} isBulk={isBulk} />
      </Action>
    </>
  );
}

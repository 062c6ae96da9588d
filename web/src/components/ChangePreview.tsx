// What the server says that a change would do.
import type { PlannedChange } from '../api/types';
import { t, type Text } from '../i18n';
import { readable, withUnit } from '../lib/units';
import { Notice } from './States';

const MAX_VALUES = 100;

/** The server words its previews as the command line does. These are the phrases that have a translation. */
const PHRASES: Text[] = [
  'delete',
  'drain',
  'end the drain',
  'apply the plan',
  'the plan leaves replicas on the broker',
  'unregister',
  'move replicas',
  'change settings',
  'change the offsets',
  'reset the offsets',
  'delete; its offsets stay',
  'delete the offsets for {topic}',
  'delete the records before the end in {noun} {list}',
  'delete the records before offset {offset} in {noun} {list}',
  'all its records are deleted',
  'deleted records cannot be restored',
  'keys move to other partitions',
  'each record has fewer copies',
  'the brokers keep their state in this topic',
  'the brokers lose the state in it',
  'the group never processes some records',
  'its clients start again where auto.offset.reset says',
  'clients with the old password can no longer log in',
  'its clients can no longer log in, and a password cannot be restored',
  'its settings and secrets cannot be restored',
  'the connector copies everything again from the beginning',
  'the connector skips data, or copies it again',
  'producers can no longer use a deleted schema, and new ones are not checked against it',
  'the cluster forgets the broker, and no longer reports that it is down',
  'broker {id} is down, so the move does not finish until it returns',
  '{setting} deletes records that {old} keeps',
  '{setting} falls back to a default that is not known, and may delete records',
  'deletes an unknown number of records',
  'deletes {lost} of {all} {noun} now',
  'deletes {lost} of {all} {noun}, and those that arrive until you confirm',
  'deletes {lost} of {all} {noun}',
  'deletes {lost} {noun} in {partitions} {other}',
  'keeps only the last record of each key, among {all} {noun}',
  'skips {lost} unread {noun}',
  'reads {all} {noun} again',
  'drops the offsets of {partitions} {noun}, with {all} unread {other}',
  'drops {lost} of {all} {noun}',
];
const COUNT = String.raw`(?:about )?[\d.,]+(?: [mb]illion)?`;
const PARTS: Record<string, string> = { lost: COUNT, all: COUNT, partitions: COUNT, list: String.raw`[\d, ]+` };

function translated(text: string): string {
  for (const phrase of PHRASES) {
    const pattern = phrase.replace(/\{(\w+)\}/g, (_, name: string) => `(?<${name}>${PARTS[name] ?? String.raw`\S+`})`);
    const match = new RegExp(`^${pattern}$`).exec(text);
    if (match) return t(phrase, match.groups);
  }
  return text;
}

const sentence = (text: string | null) =>
  text && `${translated(text).replace(/^[a-z](?=[a-z]* )/, (c) => c.toUpperCase())}.`;

/** "orders" for "topic:orders". */
export const resourceName = ({ resource }: PlannedChange) => resource.slice(resource.indexOf(':') + 1);

function Value({ name, value }: { name: string; value: string | null }) {
  if (value === null) return <span className="muted">{t('not set')}</span>;
  const short = withUnit(name, value);
  return (
    <div tabIndex={value.length > 200 ? 0 : undefined}>
      <code>{value}</code> <span className="muted">{readable(name, value) ?? (short !== value && short)}</span>
    </div>
  );
}

function Values({ values }: Pick<PlannedChange, 'values'>) {
  return (
    <table>
      <thead>
        <tr>
          <th>{t('Name')}</th>
          <th>{t('Now')}</th>
          <th>{t('Afterwards')}</th>
        </tr>
      </thead>
      <tbody>
        {values.slice(0, MAX_VALUES).map((value) => (
          <tr key={value.name}>
            <td>{value.name}</td>
            <td>
              <Value name={value.name} value={value.old} />
            </td>
            <td>
              <Value name={value.name} value={value.new} />
            </td>
          </tr>
        ))}
      </tbody>
    </table>
  );
}

export function ChangePreview({ changes }: { changes: PlannedChange[] }) {
  if (changes.length === 0) return null;
  // Losses come first, so that none is below the visible part.
  const ordered = changes.toSorted((a, b) => Number(b.harm !== null) - Number(a.harm !== null));
  return (
    <section className="change-preview stack" aria-label={t('Preview')} tabIndex={0}>
      {ordered.map((change, index) => {
        const { resource, text, values, harm, consequence } = change;
        return (
          <div key={index} className="stack compact">
            <div>
              <strong>{resource}</strong> {(values.length === 0 || !text.includes(' -> ')) && translated(text)}
            </div>
            {(harm ?? consequence) && (
              <Notice tone={harm ? 'critical' : 'neutral'}>
                <strong>{sentence(consequence)}</strong> {sentence(harm)}
              </Notice>
            )}
            {values.length > 0 && <Values values={values} />}
            {values.length > MAX_VALUES && (
              <small>{t('{count} more are not shown.', { count: values.length - MAX_VALUES })}</small>
            )}
          </div>
        );
      })}
    </section>
  );
}

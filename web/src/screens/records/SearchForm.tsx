import { useEffect, useState } from 'react';
import { CloseContext } from '../../components/Dialog';
import { Checkbox, Form, Input, IntegerInput, Select, TimeInput } from '../../components/Inputs';
import { t } from '../../i18n';
import { ID_LIST_PATTERN } from '../../lib/format';
import { ExportDialog } from './ExportDialog';
import { type SearchParams, toRequest } from './search';

const HOUR_MS = 3_600_000;

interface SearchFormProps {
  topic: string;
  params: SearchParams;
  onSearch: (params: SearchParams) => void;
}

/** An export uses what the form shows, whether or not it has been searched for. */
export function SearchForm({ topic, params, onSearch }: SearchFormProps) {
  const [isExporting, setExporting] = useState(false);
  const [edits, setEdits] = useState<Partial<SearchParams>>({});
  const draft = { ...params, ...edits };
  // The browser's Back button changes the search too.
  const paramsKey = JSON.stringify(params);
  useEffect(() => setEdits({}), [paramsKey]);

  const field = (name: keyof SearchParams) => ({
    value: draft[name],
    onChange: (value: string) => setEdits({ ...edits, [name]: value }),
  });
  const flag = (name: keyof SearchParams) => ({
    value: draft[name] !== '',
    onChange: (isSet: boolean) => field(name).onChange(isSet ? '1' : ''),
  });
  const startFrom = (from: string) =>
    onSearch({
      ...draft,
      from,
      until: from === 'tail' ? '' : draft.until,
      offset: from === 'offset' ? '0' : '',
      time: from === 'time' ? String(Date.now() - HOUR_MS) : '',
    });
  const formats = {
    '': t('Automatic'),
    text: t('Text'),
    hex: 'Hex',
    integer: t('Integer'),
    float: t('Floating point'),
  };
  const format = (name: 'key' | 'value') => ({
    value: draft[name],
    options: formats,
    onChange: (value: string) => onSearch({ ...draft, [name]: value }),
  });

  return (
    <Form className="card padded stack compact" onSubmit={() => onSearch(draft)}>
      <div className="row bottom">
        <Select
          label={t('Start from')}
          value={draft.from}
          options={{ '': t('Newest'), oldest: t('Oldest'), offset: t('Offset'), time: t('Time'), tail: t('Live tail') }}
          onChange={startFrom}
        />
        {draft.from === 'offset' && <IntegerInput label={t('Offset')} {...field('offset')} required />}
        {draft.from === 'time' && <TimeInput {...field('time')} />}
        <Input
          label={t('Partitions')}
          placeholder={t('All')}
          size={7}
          pattern={ID_LIST_PATTERN}
          {...field('partitions')}
        />
        <div className="grow">
          <Input label={t('Contains')} placeholder={t('Text to search for on the server')} {...field('q')} />
        </div>
        <Select
          label={t('Search in')}
          options={{ '': t('Everything'), key: t('Key'), value: t('Value'), headers: t('Headers') }}
          {...field('in')}
        />
        <button className="primary">{t('Search')}</button>
      </div>
      <div className="row bottom">
        <div className="grow">
          <Input label={t('Filter')} placeholder='value.amount > 100 and headers.region = "kr"' {...field('filter')} />
        </div>
        <Input label={t('Columns')} placeholder="value.id, headers.region" size={26} {...field('columns')} />
        {draft.from !== 'tail' && <TimeInput label={t('Before')} required={false} {...field('until')} />}
      </div>
      <div className="row options bottom">
        <Select label={t('Read keys as')} {...format('key')} />
        <Select label={t('Read values as')} {...format('value')} />
        <Checkbox label={t('Regular expression')} {...flag('regex')} />
        <Checkbox label={t('Match case')} {...flag('case')} />
        <Checkbox label={t('Include uncommitted and aborted records')} {...flag('uncommitted')} />
        {draft.from !== 'tail' && (
          <button
            type="button"
            className="actions"
            onClick={({ currentTarget }) => setExporting(!!currentTarget.form?.reportValidity())}
          >
            {t('Export')}
          </button>
        )}
      </div>
      <CloseContext value={() => setExporting(false)}>
        {isExporting && <ExportDialog topic={topic} search={toRequest(draft)} />}
      </CloseContext>
    </Form>
  );
}

import type { Field, KafkaRecord } from '../../api/types';

const textOf = (field: Field | null) => field?.text ?? null;

/** The page replaces escapes and invalid bytes for reading; a file keeps them. */
function exact(field: Field | null): Field | null {
  const isForReading = field?.format === 'json' || (field?.format === 'text' && field.error);
  return (isForReading ? field.editable : undefined) ?? field;
}

/** Keys and values stay strings, so that no reader rounds their numbers. */
function flatten(record: KafkaRecord) {
  const { partition, offset, timestamp, headerCount } = record;
  const [key, value] = [exact(record.key), exact(record.value)];
  const headers = record.headers.map((header) => ({ key: header.key, value: exact(header.value) }));
  const fields = [key, value, ...headers.flatMap((header) => [header.key, header.value])];
  return {
    partition,
    offset,
    timestamp,
    key: textOf(key),
    keyFormat: key?.format ?? null,
    value: textOf(value),
    valueFormat: value?.format ?? null,
    headers: headers.map((header) => ({
      key: header.key.text,
      value: textOf(header.value),
      format: header.value?.format,
    })),
    truncated: headers.length < headerCount || fields.some((field) => field?.truncated),
  };
}

export const jsonLine = (record: KafkaRecord) => `${JSON.stringify(flatten(record))}\n`;

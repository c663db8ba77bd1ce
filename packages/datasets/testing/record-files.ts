// Writes records in each file type that Thaw reads.

import { csvText } from '@thaw/common/text/csv-text.ts';
import { type Fields, isFields } from '@thaw/common/text/parsed-fields.ts';
import type { SchemaElement } from 'hyparquet';
import { parquetWriteBuffer } from 'hyparquet-writer';

const columnsOf = (records: readonly Fields[]): string[] => [...new Set(records.flatMap(Object.keys))];
const cellOf = (value: unknown = ''): string => (typeof value === 'string' ? value : JSON.stringify(value));

export const recordFiles = {
  jsonl: (records: readonly Fields[]) => records.map((one) => JSON.stringify(one)).join('\n'),
  json: (records: readonly Fields[]) => JSON.stringify(records, null, 1),
  csv: (records: readonly Fields[]) =>
    csvText(
      columnsOf(records),
      records.map((one) => columnsOf(records).map((name) => cellOf(one[name]))),
    ),
  /** `features` are the column types that the `datasets` library stores. */
  parquet: (records: readonly Fields[], features: object = {}) => parquetOf(records, features),
};

const optional = { repetition_type: 'OPTIONAL' } as const;
const list = (name: string, ...element: SchemaElement[]): SchemaElement[] => [
  { name, ...optional, converted_type: 'LIST', num_children: 1 },
  { name: 'list', repetition_type: 'REPEATED', num_children: 1 },
  ...element,
];

/** Returns the Parquet schema of an example value. Numbers are doubles, and the field `bytes` is binary. */
function schemaOf(name: string, value: unknown): SchemaElement[] {
  if (name === 'bytes') return [{ name, ...optional, type: 'BYTE_ARRAY' }];
  if (typeof value === 'number') return [{ name, ...optional, type: 'DOUBLE' }];
  if (Array.isArray(value)) return list(name, ...schemaOf('element', value[0]));
  if (!isFields(value)) return [{ name, ...optional, type: 'BYTE_ARRAY', converted_type: 'UTF8' }];
  const fields = Object.entries(value);
  return [{ name, ...optional, num_children: fields.length }, ...fields.flatMap((field) => schemaOf(...field))];
}

/** Writes records with nested columns, such as an image's {bytes, path}. The first record defines the types. */
export function hubParquet(records: readonly Fields[], features: object = {}): Buffer {
  return parquetOf(records, features, schemaOf('root', records[0]));
}

function parquetOf(records: readonly Fields[], features: object, schema?: SchemaElement[]): Buffer {
  const columnData = columnsOf(records).map((name) => ({ name, data: records.map((one) => one[name] ?? null) }));
  const kvMetadata = [{ key: 'huggingface', value: JSON.stringify({ info: { features } }) }];
  return Buffer.from(parquetWriteBuffer({ columnData, kvMetadata, rowGroupSize: 7, ...(schema && { schema }) }));
}

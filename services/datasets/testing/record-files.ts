// Writes records in each file type that Thaw reads.

import { csvText } from '@thaw/common/text/csv-text.ts';
import type { Fields } from '@thaw/common/text/parsed-fields.ts';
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
  parquet(records: readonly Fields[], features: object = {}) {
    const columnData = columnsOf(records).map((name) => ({ name, data: records.map((one) => one[name] ?? null) }));
    const kvMetadata = [{ key: 'huggingface', value: JSON.stringify({ info: { features } }) }];
    return Buffer.from(parquetWriteBuffer({ columnData, kvMetadata, rowGroupSize: 7 }));
  },
};

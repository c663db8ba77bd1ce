// Reads JSON, JSONL, CSV and Parquet files as records, so that a format is independent of the file type.

import type { Fields } from '@thaw/common/text/parsed-fields.ts';
import type { ReaderOptions } from '../sample-format.ts';
import { readRows } from '../tables/csv-rows.ts';
import type { CsvRows } from '../tables/table-rows.ts';
import { findDatasetCard, withClassNames } from './dataset-card.ts';
import { jsonFileNames, type ListedObject, objectsOf } from './json-objects.ts';
import { parquetFileNames, readParquet } from './parquet-file.ts';
import { textOf } from './read-text.ts';

export const csvFileNames = /\.[ct]sv$/i;
/** Match the names of files with records, in order of preference. */
export const recordFileNames = [jsonFileNames, parquetFileNames, csvFileNames];

export interface RecordOptions extends Pick<ReaderOptions, 'of' | 'encoding' | 'ledger'> {
  /** The job field to name in errors. */
  readonly field: string;
  /** The remedy for a line that is not a record. */
  readonly expected?: string;
  /** The text of a JSON file, if the caller has already read it. */
  readonly text?: string | null;
}

/**
 * Returns a file's records without the fields in `data.ignore`. The values of a CSV file are strings, which
 * cell-values.ts converts. The `line` of a Parquet record is its row number. Invalid lines go to the ledger. Throws
 * DataInvalid, as can the iteration.
 */
export async function readRecords(file: string, options: RecordOptions): Promise<Iterable<ListedObject>> {
  if (csvFileNames.test(file)) return csvRecords(await readRows({ ...options, file, encoding: options.encoding }));
  const { ledger } = options;
  const all = parquetFileNames.test(file)
    ? (await readParquet(file)).records.map((object, row) => ({ object, line: row + 1 }))
    : objectsOf(options.text ?? (await textOf(file, options)), file, options);
  const card = await findDatasetCard(file);
  if (ledger.ignore.isEmpty && !card) return all;
  return (function* () {
    for (const one of all) {
      const object = withClassNames(one.object, card?.columns) as Fields;
      yield { ...one, object: ledger.withoutIgnored(object, `${file}:${one.line}`) };
    }
  })();
}

/** readRows() has already applied the dataset card and `data.ignore`. */
function* csvRecords({ header, rows }: CsvRows): Generator<ListedObject> {
  for (const { values, structures, line } of rows) {
    yield { object: Object.fromEntries(header.map((name, i) => [name, structures?.get(i) ?? values[i]])), line };
  }
}

// Reads table rows as spreadsheets and editors save them: separated by commas, semicolons or tabs, in any encoding that
// decode-text.ts supports, with any line endings, and with empty rows and columns. JSON, Parquet and
// `PATH LABEL` files are converted to rows too.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { type LabelKind, labelRules } from '@thaw/common/labels/label-kinds.ts';
import { textOfCell } from '@thaw/common/text/csv-text.ts';
import { requireText } from '@thaw/common/text/decode-text.ts';
import { plural } from '@thaw/common/text/number-text.ts';
import { normalizeNewlines } from '@thaw/tasks/modalities/texts/read-text.ts';
import { InputLedger } from '../accounting/input-ledger.ts';
import { type DatasetCard, findDatasetCard, withClassNames } from '../records/dataset-card.ts';
import { parquetFileNames, readParquet } from '../records/parquet-file.ts';
import { datasetFile, readTextBytes, requireTextSize } from '../records/read-text.ts';
import { withoutIgnoredColumns } from './account-columns.ts';
import { withEnclosedRows } from './enclosed-rows.ts';
import { objectRows, parquetRows } from './json-rows.ts';
import { headerlessTable } from './missing-header.ts';
import { separatedRows } from './separated-rows.ts';
import { type CsvRows, pathLabelRows, type Row } from './table-rows.ts';
import { type TableHints, tableStart } from './table-start.ts';

interface CsvSource extends TableHints {
  /** The job field to name in errors. */
  readonly field: string;
  readonly encoding: string | undefined;
  readonly labels?: LabelKind | undefined;
  /** Content of a remote file. */
  readonly bytes?: Uint8Array | undefined;
  /** Receives the invalid rows; without it, the first one is an error. */
  readonly ledger?: InputLedger | undefined;
  /** Whether to name the columns by position if the first line is a sample. */
  readonly mayLackHeader?: boolean;
}

/**
 * Reads the rows of a table, without the columns in `data.ignore`. Throws SourceNotFound or DataInvalid; iterating the
 * rows can also throw DataInvalid.
 */
export async function readRows({ ledger = new InputLedger(), ...source }: CsvSource): Promise<CsvRows> {
  const { file, bytes } = source;
  const isParquet = parquetFileNames.test(file) && !bytes;
  const table = isParquet ? parquetRows(await readParquet(file)) : await textRows({ ...source, ledger });
  // A regression target may be declared as classes, as star ratings often are.
  const card = bytes || labelRules(source.labels).stored === 'number' ? null : await findDatasetCard(file);
  return withoutIgnoredColumns(card ? withCardNames(table, card) : table, { file, ledger });
}

async function textRows(source: CsvSource & { readonly ledger: InputLedger }): Promise<CsvRows> {
  const { file, field, ledger } = source;
  const read = (): Promise<Uint8Array> =>
    readTextBytes(file).catch((cause: unknown) => {
      if (cause instanceof ThawError) throw cause;
      throw new ThawError('SourceNotFound', `${field}: ${file} cannot be read`, { cause });
    });
  const bytes = source.bytes ?? (await read());
  const text = tableText(bytes, source);
  if (/^\s*[{[]/.test(text)) return objectRows(text, source);
  const { body, warnings, ...detected } = tableStart(text, source);
  const paths = pathLabelRows(body, source);
  if (paths) return { ...paths, warnings };
  const headerless = source.mayLackHeader ? headerlessTable(body, ['\t', detected.separator, ';'], source) : null;
  const { separator } = headerless ?? detected;
  const written = { [Symbol.iterator]: () => separatedRows(body, separator) };
  const all = body.includes('"') ? withEnclosedRows(written, separator) : written;
  const [first] = all;
  const header = headerless?.header ?? first?.values ?? [];
  const hasEscapes = /'[=+\-@\t]/.test(body);
  const options = { file, ledger, header, hasHeader: !headerless, hasEscapes };
  const rows = { [Symbol.iterator]: () => dataRows(all, options) };
  return { separator, header, rows, warnings, ...(headerless && { format: 'CSV without a header' }) };
}

interface RowOptions {
  readonly file: string;
  readonly ledger: InputLedger;
  readonly header: readonly string[];
  /** Whether the header is the first row. */
  readonly hasHeader: boolean;
  /** Whether cells may start with an apostrophe that escapes a spreadsheet formula. */
  readonly hasEscapes: boolean;
}

/** Yields the data rows. Skips repeated headers, which occur in concatenated files. */
function* dataRows(all: Iterable<Row>, options: RowOptions): Generator<Row> {
  const { file, ledger, header, hasEscapes } = options;
  let isFirst = options.hasHeader;
  for (const row of all) {
    if (isFirst) isFirst = false;
    else if (!isHeader(row, header)) {
      const { line } = row;
      const values = ledger.parseRow({ file, line }, () => matchHeaderWidth(row, header, file));
      if (values) yield { values: hasEscapes ? values.map(textOfCell) : values, line };
    }
  }
}

function isHeader({ values }: Row, header: readonly string[]): boolean {
  return header.length > 1 && header.every((name, index) => name === values[index]);
}

/** Decodes a table and normalizes its line endings. Throws DataInvalid for a file that is empty or not text. */
function tableText(bytes: Uint8Array, source: CsvSource): string {
  const { file, field } = source;
  requireTextSize(file, bytes.length);
  const described = datasetFile(file, source, 'a CSV file ("CSV UTF-8" in Excel)');
  // Only a job has the setting.
  const text = requireText(bytes, field.startsWith('spec.') ? described : { ...described, setting: undefined });
  if (/\S/.test(text)) return normalizeNewlines(text);
  const found = text === '' ? 'the file is empty' : 'the file contains only whitespace';
  throw new ThawError('DataInvalid', `${file}: ${found}; expected a table with the columns path and label`);
}

/** Requires as many values as the header has. A mismatch means a missing value or an unquoted delimiter. */
function matchHeaderWidth({ values, line }: Row, header: readonly string[], file: string): readonly string[] {
  const extra = values.slice(header.length);
  if (values.length >= header.length && extra.every((value) => value === '')) return values.slice(0, header.length);
  const remedy = 'as in the header; quote values that contain the delimiter';
  throw new ThawError(
    'DataInvalid',
    `${file}:${line}: found ${plural(values.length, 'value')}; expected ${header.length}, ${remedy}`,
  );
}

/** Replaces the class indices in a table's cells by the names in its dataset card. */
function withCardNames(table: CsvRows, { columns }: DatasetCard): CsvRows {
  const named = [...table.header.entries()].filter(([, column]) => columns.has(column));
  if (named.length === 0) return table;
  const renamed = (row: Row): Row => {
    const [values, structures] = [[...row.values], new Map(row.structures)];
    for (const [index, column] of named) {
      const value = withClassNames(structures.get(index) ?? values[index], columns.get(column));
      if (structures.has(index)) structures.set(index, value as object);
      else values[index] = typeof value === 'string' ? value : JSON.stringify(value);
    }
    return { ...row, values, ...(row.structures && { structures }) };
  };
  const rows = {
    *[Symbol.iterator]() {
      for (const row of table.rows) yield renamed(row);
    },
  };
  return { ...table, rows };
}

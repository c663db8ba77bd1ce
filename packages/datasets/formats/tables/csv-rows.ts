// Reads table rows as spreadsheets and editors save them: separated by commas, semicolons or tabs, in any encoding that
// decode-text.ts supports, with any line endings, and with empty rows and columns. JSON, Parquet and
// `PATH LABEL` files are converted to rows too.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { type LabelKind, labelRules } from '@thaw/common/labels/label-kinds.ts';
import { textOfCell } from '@thaw/common/text/csv-text.ts';
import { type DecodeFailure, decodeText } from '@thaw/common/text/decode-text.ts';
import { knownFile } from '@thaw/common/text/known-files.ts';
import { plural } from '@thaw/common/text/number-text.ts';
import { nameKey } from '@thaw/common/text/same-name.ts';
import type { SampleFiles } from '@thaw/tasks/modalities/modality.ts';
import { InputLedger } from '../accounting/input-ledger.ts';
import { type DatasetCard, findDatasetCard, withClassNames } from '../records/dataset-card.ts';
import { parquetFileNames, readParquet } from '../records/parquet-file.ts';
import { readTextBytes, requireTextSize } from '../records/read-text.ts';
import { withoutIgnoredColumns } from './account-columns.ts';
import { withEnclosedRows } from './enclosed-rows.ts';
import { objectRows, parquetRows } from './json-rows.ts';
import { headerlessTable } from './missing-header.ts';
import { separatedRows } from './separated-rows.ts';
import { type CsvRows, pathLabelRows, type Row } from './table-rows.ts';

interface CsvSource {
  readonly file: string;
  /** The job field to name in errors. */
  readonly field: string;
  readonly encoding: string | undefined;
  readonly of: SampleFiles;
  readonly labels?: LabelKind | undefined;
  /** Content of a remote file. */
  readonly bytes?: Uint8Array | undefined;
  /** Receives the invalid rows; without it, the first one is an error. */
  readonly ledger?: InputLedger | undefined;
  /** Whether to name the columns by position if the first line is a sample. */
  readonly mayLackHeader?: boolean;
  /** Whether a value without an extension names one of the dataset's files, and so is not a column name. */
  readonly namesFile?: ((value: string) => boolean) | undefined;
}

const separators = [',', ';', '\t', '|'];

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
  const { file, field, encoding, ledger } = source;
  const read = (): Promise<Uint8Array> =>
    readTextBytes(file).catch((cause: unknown) => {
      if (cause instanceof ThawError) throw cause;
      throw new ThawError('SourceNotFound', `${field}: ${file} cannot be read`, { cause });
    });
  const bytes = source.bytes ?? (await read());
  requireTable(bytes, file);
  requireTextSize(file, bytes.length);
  const warnings: string[] = [];
  const warn = (warning: string) => warnings.push(`${file}: ${warning}`);
  const decoded = decodeText(bytes, encoding, { areRows: true, warn });
  if (typeof decoded !== 'string') throw new ThawError('DataInvalid', encodingMessage(decoded, source));
  const text = decoded.includes('\r') ? decoded.replace(/\r\n?/g, '\n') : decoded;
  const other = /^\s*[{[]/.test(text) ? objectRows(text, source) : pathLabelRows(text, source);
  if (other) return { ...other, warnings };
  const { body, ...detected } = tableIn(text);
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

/** Throws DataInvalid for an empty file or a known binary format. */
function requireTable(bytes: Uint8Array, file: string): void {
  const other = knownFile(bytes);
  const expected = other?.remedy ?? 'expected a CSV in UTF-8 ("CSV UTF-8" in Excel)';
  if (other) throw new ThawError('DataInvalid', `${file}: found ${other.what}; ${expected}`);
  if (!bytes.some((byte) => byte > blankMax)) {
    const found = bytes.length === 0 ? 'the file is empty' : 'the file contains only whitespace';
    throw new ThawError('DataInvalid', `${file}: ${found}; expected a table with the columns path and label`);
  }
}

/** Highest byte that counts as blank: spaces, line endings and the zero bytes of UTF-16. */
const blankMax = 0x20;

function encodingMessage({ line, found }: DecodeFailure, { file, field, encoding }: CsvSource): string {
  const location = line === undefined ? file : `${file}:${line}`;
  const saved = 'expected a CSV in UTF-8 ("CSV UTF-8" in Excel)';
  if (!field.startsWith('spec.')) return `${location}: found ${found}; ${saved}`;
  const other = encoding
    ? `, or a spec.data.encoding other than ${encoding}`
    : ', or set spec.data.encoding, for example to windows-1252 (Western Europe) or windows-1251 (Cyrillic)';
  return `${location}: found ${found}; ${saved}${other}`;
}

interface Table {
  /** The text from the header on. Earlier lines are blanked to preserve line numbers. */
  readonly body: string;
  readonly separator: string;
}

/** Finds the header and the delimiter, which Excel may declare in a `sep=` line. */
function tableIn(text: string): Table {
  const [sepLine, named] = /^sep=(.)(?=\n)/i.exec(text) ?? [];
  const body = text.slice(sepLine?.length ?? 0);
  if (named !== undefined) return { body, separator: named };
  return belowTitle(body) ?? { body, separator: separatorOf(body) };
}

/** Number of leading lines to search for the header. */
const headLinesMax = 20;

/** Returns the table below a title or notes, if a header is found there; otherwise null. */
function belowTitle(text: string): Table | null {
  const lines = text.split('\n', headLinesMax);
  const first = lines.findIndex((line) => line.trim() !== '');
  const filled = namesIn(lines[first] ?? '', separatorOf(text)).filter((name) => name !== '');
  if (filled.length > 1 || filled.some((name) => samplesNames.includes(name))) return null;
  for (const [index, line] of lines.entries()) {
    const separator = separators.find((one) => {
      const names = namesIn(line, one);
      return names.includes('label') && samplesNames.some((name) => names.includes(name));
    });
    if (separator === undefined) continue;
    const above = lines.slice(0, index).reduce((sum, { length }) => sum + length + 1, 0);
    return { body: '\n'.repeat(index) + text.slice(above), separator };
  }
  return null;
}

/** The documented names of the sample column. */
const samplesNames = ['path', 'text'];

/** Returns the delimiter that yields the columns path and label, or else the most frequent one in the first line. */
function separatorOf(text: string): string {
  const [first = ''] = text.trimStart().split('\n', 1);
  const columns = (separator: string): string[] => namesIn(first, separator);
  const fits = separators.find((one) => ['path', 'label'].every((name) => columns(one).includes(name)));
  return fits ?? separators.reduce((most, one) => (columns(one).length > columns(most).length ? one : most));
}

function namesIn(line: string, separator: string): string[] {
  return line.split(separator).map((name) => nameKey(name.replaceAll('"', '')).toLowerCase());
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

// Reads the rows of a list as spreadsheets and editors save it: with commas, semicolons or tabs, in the encodings that
// decode-text.ts knows, with any line endings, and with empty rows and columns. Lists of other forms are converted to
// rows too.

import { constants } from 'node:buffer';
import { readFile } from 'node:fs/promises';
import { type EarlierRules, isReadBy } from '@thaw/common/data/earlier-rules.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { SampleFiles } from '@thaw/common/modalities/modality.ts';
import { textOfCell } from '@thaw/common/text/csv-text.ts';
import { decodeText, type NoText } from '@thaw/common/text/decode-text.ts';
import { knownFile } from '@thaw/common/text/known-files.ts';
import { bytesText } from '@thaw/common/text/number-text.ts';
import { nameKey } from '@thaw/common/text/same-name.ts';
import { withEnclosedRows } from './enclosed-rows.ts';
import { objectRows } from './json-rows.ts';
import { type CsvRows, listedRows, type Row } from './list-rows.ts';
import { separatedRows } from './separated-rows.ts';

interface CsvSource {
  readonly file: string;
  /** The job's field, which error messages name. */
  readonly field: string;
  readonly encoding: string | undefined;
  readonly of: SampleFiles;
  /** Content of a list that lies on no disk of this machine. */
  readonly bytes?: Uint8Array | undefined;
  /** The rules by which a run was begun that is resumed. */
  readonly dataRules?: EarlierRules | undefined;
}

const separators = [',', ';', '\t', '|'];

/** Reads the rows of a list. Throws SourceNotFound or DataInvalid, the latter also while rows are iterated. */
export async function readRows(source: CsvSource): Promise<CsvRows> {
  const { file, field, encoding } = source;
  const isByEarlierRules = isReadBy(3, source.dataRules);
  const read = (): Promise<Uint8Array> =>
    readFile(file).catch((cause: unknown) => {
      throw new ThawError('SourceNotFound', `${field}: ${file} cannot be read`, { cause });
    });
  const bytes = source.bytes ?? (await read());
  requireList(bytes, file);
  if (bytes.length > constants.MAX_STRING_LENGTH) {
    const expected = `expected at most ${bytesText(constants.MAX_STRING_LENGTH)}: divide it, or put the samples into files`;
    throw new ThawError('DataInvalid', `${file}: found a list of ${bytesText(bytes.length)}; ${expected}`);
  }
  const warnings: string[] = [];
  const warn = (warning: string) => warnings.push(`${file}: ${warning}`);
  const decoded = decodeText(bytes, encoding, { areRows: !isByEarlierRules, warn });
  if (typeof decoded !== 'string') throw new ThawError('DataInvalid', noList(decoded, source));
  const text = decoded.includes('\r') ? decoded.replace(/\r\n?/g, '\n') : decoded;
  const other = /^\s*[{[]/.test(text) ? objectRows(text, source) : listedRows(text, source);
  if (other) return { ...other, warnings };
  const { body, separator } = tableIn(text, !isByEarlierRules);
  const written = { [Symbol.iterator]: () => separatedRows(body, separator) };
  const mayEnclose = body.includes('"') && !isByEarlierRules;
  const all = mayEnclose ? withEnclosedRows(written, separator) : written;
  const [header] = all;
  const hasEscapes = !isByEarlierRules && /'[=+\-@\t]/.test(body);
  const rows = { [Symbol.iterator]: () => fittedRows(all, { file, hasEscapes, mayRepeat: isByEarlierRules }) };
  return { separator, header: header?.values ?? [], rows, warnings };
}

interface Fitting {
  readonly file: string;
  /** Whether a row may say what the header says, and is a sample all the same. */
  readonly mayRepeat: boolean;
  /** Whether texts may have an apostrophe before them that keeps spreadsheets from computing them. */
  readonly hasEscapes: boolean;
}

/** The rows below the header. Lists that were written one behind the other have their headers among the rows. */
function* fittedRows(all: Iterable<Row>, { file, mayRepeat, hasEscapes }: Fitting): Generator<Row> {
  let header: Row | null = null;
  for (const row of all) {
    if (!header) header = row;
    else if (mayRepeat || !isHeader(row, header)) {
      const { values, line } = fitted(row, header, file);
      yield { values: hasEscapes ? values.map(textOfCell) : values, line };
    }
  }
}

function isHeader({ values }: Row, { values: header }: Row): boolean {
  return header.length > 1 && header.every((name, place) => name === values[place]);
}

/** Throws DataInvalid for a file that is no list. */
function requireList(bytes: Uint8Array, file: string): void {
  const other = knownFile(bytes);
  const expected = other?.remedy ?? 'expected a list of samples, as a CSV in UTF-8 ("CSV UTF-8" in Excel)';
  if (other) throw new ThawError('DataInvalid', `${file}: found ${other.what}; ${expected}`);
  if (!bytes.some((byte) => byte > blankMax)) {
    const found = bytes.length === 0 ? 'the file is empty' : 'the file holds nothing but blanks';
    throw new ThawError('DataInvalid', `${file}: ${found}; expected a list of samples, with columns path and label`);
  }
}

/** Highest code of blanks: spaces, line endings and the zeros of UTF-16. */
const blankMax = 0x20;

function noList({ line, found }: NoText, { file, field, encoding }: CsvSource): string {
  const place = line === undefined ? file : `${file}:${line}`;
  const saved = 'expected a CSV in UTF-8 ("CSV UTF-8" in Excel)';
  if (!field.startsWith('spec.')) return `${place}: found ${found}; ${saved}`;
  const other = encoding
    ? `, or another spec.data.encoding than ${encoding}`
    : ', or its code page as spec.data.encoding, such as windows-1252 for Western Europe or windows-1251 for Cyrillic';
  return `${place}: found ${found}; ${saved}${other}`;
}

interface Table {
  /** The text from the header on. Lines above it are empty, so that the others keep their numbers. */
  readonly body: string;
  readonly separator: string;
}

/** Finds the header of a table and what separates its columns: Excel may say it in a line of its own. */
function tableIn(text: string, mayHaveTitle: boolean): Table {
  const [sepLine, named] = /^sep=(.)(?=\n)/i.exec(text) ?? [];
  const body = text.slice(sepLine?.length ?? 0);
  if (named !== undefined) return { body, separator: named };
  return (mayHaveTitle && belowTitle(body)) || { body, separator: separatorOf(body) };
}

/** Number of first lines among which the header is looked for. */
const headLinesMax = 20;

/** The table below a title or notes, where the names of its columns are found there; else null. */
function belowTitle(text: string): Table | null {
  const lines = text.split('\n', headLinesMax);
  const first = lines.findIndex((line) => line.trim() !== '');
  const filled = namesIn(lines[first] ?? '', separatorOf(text)).filter((name) => name !== '');
  if (filled.length > 1 || filled.some((name) => samplesNames.includes(name))) return null;
  for (const [place, line] of lines.entries()) {
    const separator = separators.find((one) => {
      const names = namesIn(line, one);
      return names.includes('label') && samplesNames.some((name) => names.includes(name));
    });
    if (separator === undefined) continue;
    const above = lines.slice(0, place).reduce((sum, { length }) => sum + length + 1, 0);
    return { body: '\n'.repeat(place) + text.slice(above), separator };
  }
  return null;
}

/** Documented names of the column with the samples. */
const samplesNames = ['path', 'text'];

/** The separator with which the first line has the columns path and label; otherwise the most frequent one in it. */
function separatorOf(text: string): string {
  const [first = ''] = text.trimStart().split('\n', 1);
  const columns = (separator: string): string[] => namesIn(first, separator);
  const fits = separators.find((one) => ['path', 'label'].every((name) => columns(one).includes(name)));
  return fits ?? separators.reduce((most, one) => (columns(one).length > columns(most).length ? one : most));
}

function namesIn(line: string, separator: string): string[] {
  return line.split(separator).map((name) => nameKey(name.replaceAll('"', '')).toLowerCase());
}

/** A row with as many values as the header. Another number means that a value was forgotten, or divided by a comma. */
function fitted({ values, line }: Row, { values: header }: Row, file: string): Row {
  const extra = values.slice(header.length);
  if (values.length >= header.length && extra.every((value) => value === ''))
    return { values: values.slice(0, header.length), line };
  const remedy = 'as many as the first line has, with quotes around a value that holds the separator';
  throw new ThawError(
    'DataInvalid',
    `${file}:${line}: found ${values.length} values; expected ${header.length}, ${remedy}`,
  );
}

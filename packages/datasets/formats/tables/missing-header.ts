// Detects a table whose first line is a sample instead of a header, as in AG News, Sentiment140 and the SMS Spam
// Collection.

import type { ColumnNames } from '@thaw/job/resolved-job.ts';
import type { SampleFiles } from '@thaw/tasks/modalities/modality.ts';
import { isSampleFile } from '../data-path.ts';
import { numberIn } from '../shared/cell-values.ts';
import { areTypically } from '../shared/typical.ts';
import { isNamedLike } from './column-names.ts';
import { separatedRows } from './separated-rows.ts';
import { type CsvRows, firstRows } from './table-rows.ts';

const [rowsMax, rowsMin] = [200, 4];
const regularRowsMin = 0.9;

interface KnownFiles {
  readonly of: SampleFiles;
  readonly namesFile?: ((value: string) => boolean) | undefined;
}

/** Returns the first delimiter with which the table has no header, and names for its columns; otherwise null. */
export function headerlessTable(
  text: string,
  separators: readonly string[],
  files: KnownFiles,
): { readonly separator: string; readonly header: readonly string[] } | null {
  for (const separator of new Set(separators)) {
    const rows = firstRows(separatedRows(text, separator), rowsMax).map(({ values }) => values);
    const [first = [], ...others] = rows;
    const regular = others.filter(({ length }) => length === first.length);
    if (first.length < 2 || regular.length < Math.max(rowsMin, regularRowsMin * others.length)) continue;
    if (isSample(first, regular, files)) return { separator, header: first.map((_, index) => positionalName(index)) };
  }
  return null;
}

/** The name of a column that has none. */
export function positionalName(index: number): string {
  return `column ${index + 1}`;
}

/** A sample names a file, or has a text next to a label that is like those below it. */
function isSample(
  row: readonly string[],
  others: readonly (readonly string[])[],
  { of, namesFile }: KnownFiles,
): boolean {
  const distinct = others.filter((other) => other.some((cell, index) => cell !== row[index]));
  const isLabel = row.map(
    (cell, index) => cell !== '' && (numberIn(cell) !== undefined || distinct.some((other) => other[index] === cell)),
  );
  if (row.some((cell, index) => !isLabel[index] && isNamedLike(cell, 'path', 'text', 'label'))) return false;
  const isText = (cell: string): boolean => /\S\s+\S+\s+\S|[.!?。]$|\P{ASCII}{8}/u.test(cell);
  if (row.some((cell) => isSampleFile(of, cell)) || (isLabel.includes(true) && row.some(isText))) return true;
  // The first row's own file may be missing; then its other cells must repeat below it.
  const isFileColumn = (cell: string, index: number): boolean =>
    (!!namesFile?.(cell) || (/\d/.test(cell) && isLabel.every((is, other) => is || other === index))) &&
    2 * others.filter((other) => namesFile?.(other[index] ?? '')).length > others.length;
  // If no ID matches a file, a header still differs in form from the IDs below it.
  const isIdColumn = (cell: string, index: number): boolean =>
    isLabel.every((is, other) => is !== (other === index)) &&
    areTypically(others, (other) => haveOneForm(cell, other[index] ?? ''));
  return namesFile !== undefined && (row.some(isFileColumn) || row.some(isIdColumn));
}

/** Whether two values differ only in their numbers, or are random IDs of one length, such as YouTube's. */
function haveOneForm(first: string, other: string): boolean {
  const isRandom = /^([\w-]{11}|[\da-f-]{16,})$/.test(first) && /\d[a-z]/i.test(first);
  return isRandom ? first.length === other.length : first.replace(/\d+/g, '0') === other.replace(/\d+/g, '0');
}

/** Names the roles in a headerless table with two columns: the one with more distinct values has the samples. */
export function positionalColumns({ header, rows }: CsvRows, of: SampleFiles): ColumnNames {
  if (header.length !== 2 || header.some((name, index) => name !== positionalName(index))) return {};
  const head = firstRows(rows, rowsMax);
  const [first = '', second = ''] = [0, 1].map((index) => [...new Set(head.map(({ values }) => values[index]))].join());
  const areFiles = [first, second].some((values) => isSampleFile(of, values));
  const isFirst = areFiles ? isSampleFile(of, first) : first.length > second.length;
  const [sample, label] = isFirst ? header : header.toReversed();
  return of.canBeInline && !areFiles ? { text: sample, label } : { path: sample, label };
}

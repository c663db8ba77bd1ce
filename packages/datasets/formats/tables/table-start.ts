// Finds the line at which a table starts, and its delimiter. A title, `#` comments or a row of column groups may
// precede the header. A line that names a sample's file is never skipped, and any other doubtful line gets a warning.

import { plural } from '@thaw/common/text/number-text.ts';
import type { ColumnNames } from '@thaw/job/resolved-job.ts';
import type { SampleFiles } from '@thaw/tasks/modalities/modality.ts';
import Papa from 'papaparse';
import { isSampleFile } from '../data-path.ts';
import { areTypically } from '../shared/typical.ts';
import { columnKey, isNamedLike } from './column-names.ts';
import { separatedRows } from './separated-rows.ts';

export interface TableStart {
  /** The text from the table's first row on. Earlier lines are blanked to preserve line numbers. */
  readonly body: string;
  readonly separator: string;
  readonly warnings: readonly string[];
}

export interface TableHints {
  readonly file: string;
  readonly of: SampleFiles;
  /** The column names in the job. */
  readonly columns?: ColumnNames | undefined;
  /** Whether a value without an extension names one of the dataset's files. */
  readonly namesFile?: ((value: string) => boolean) | undefined;
}

interface Line {
  /** 0-based line number. */
  readonly index: number;
  readonly content: string;
  readonly cells: readonly string[];
  /** Number of cells that are not empty. */
  readonly filled: number;
  /** Number of column roles, such as path and label, that the cells name. */
  readonly roles: number;
  readonly isComment: boolean;
  readonly namesFile: boolean;
}

const commonSeparators = [',', ';', '\t', '|'];
/** Number of leading lines that are inspected. */
const headLinesMax = 60;
const quotedCharactersMax = 60;

/** `text` has \n line endings. */
export function tableStart(text: string, hints: TableHints): TableStart {
  // Excel reads the delimiter from such a line, and pads it when it saves the file again.
  const [declaration = '', declared] = /^"?sep=(.)"?[,;]*(?=\n)/i.exec(text) ?? [];
  const separators = declared === undefined ? commonSeparators : [declared];
  const rest = text.slice(declaration.length);
  const head = rest.split('\n', headLinesMax);
  const lines = head.map((line, index) => parseLine(line, index, separators, hints)).filter(({ filled }) => filled > 0);
  const first = namedHeader(lines) ?? belowTitles(lines);
  const index = first?.index ?? 0;
  const offset = head.slice(0, index).reduce((sum, { length }) => sum + length + 1, 0);
  const skipped = lines.filter((line) => line.index < index);
  return {
    body: '\n'.repeat(index) + rest.slice(offset),
    separator: declared ?? separatorOf(head.slice(index)),
    warnings: first ? skipWarnings(skipped, first, hints.file) : [],
  };
}

/** Returns the delimiter of the first line that gives the following lines the same number of cells. */
function separatorOf(lines: readonly string[]): string {
  const delimitersToGuess = commonSeparators.filter((one) => lines[0]?.includes(one));
  if (delimitersToGuess.length < 2) return delimitersToGuess[0] ?? ',';
  return Papa.parse(lines.join('\n'), { delimitersToGuess, newline: '\n', skipEmptyLines: true }).meta.delimiter;
}

/** Splits a line at the delimiter that reveals the most column names, or else gives the most cells. */
function parseLine(content: string, index: number, separators: readonly string[], hints: TableHints): Line {
  const splits = separators.map((separator) => {
    const [row] = separatedRows(content, separator);
    const cells = row?.values ?? (content.includes(separator) ? content.split(separator).map(() => '') : []);
    return { cells, roles: rolesIn(cells, hints) };
  });
  const [{ cells, roles } = { cells: [], roles: 0 }] = splits.sort(
    (a, b) => b.roles - a.roles || b.cells.length - a.cells.length,
  );
  const filled = cells.filter((cell) => cell.trim() !== '');
  const isComment = content.trimStart().startsWith('#');
  const isFile = (cell: string): boolean => isSampleFile(hints.of, cell) || !!hints.namesFile?.(cell);
  // In a `PATH LABEL` file, the path is the first word.
  const namesFile = filled.some((cell) => isFile(cell.replace(/\s.*/, '')) || (!isComment && isFile(cell)));
  return { index, content, cells, filled: filled.length, roles, isComment, namesFile };
}

function rolesIn(cells: readonly string[], { columns = {} }: TableHints): number {
  const { separator: _separator, ...roles } = columns;
  const named = new Set(Object.values(roles).flatMap((names) => [names ?? []].flat().map(columnKey)));
  const roleOf = (cell: string): string | undefined => {
    if (cell !== '' && named.has(columnKey(cell))) return `named ${cell}`;
    if (isNamedLike(cell, 'path', 'text')) return 'sample';
    return (['label', 'start', 'end'] as const).find((role) => isNamedLike(cell, role));
  };
  return new Set(cells.flatMap((cell) => roleOf(cell) ?? [])).size;
}

/** Returns the line that names the most roles, if it names two and the first line cannot be the header instead. */
function namedHeader(lines: readonly Line[]): Line | undefined {
  const [first] = lines;
  const firstSample = lines.findIndex(({ namesFile }) => namesFile);
  const candidates = lines.slice(0, firstSample < 0 ? undefined : firstSample).filter(({ roles }) => roles >= 2);
  const [header] = candidates.sort(
    (a, b) => b.roles - a.roles || Number(a.isComment) - Number(b.isComment) || b.filled - a.filled,
  );
  if (!first || !header || header === first) return header;
  // The only column of a table may contain anything.
  if (first.cells.length === 1 && first.roles > 0 && !first.isComment && firstSample < 0) return first;
  const isAboveSamples = lines[firstSample - 1] === header;
  return first.isComment || first.filled < header.filled || isAboveSamples ? header : undefined;
}

/** Returns the first line below the comments and the titles, which have one cell. Column names need not be known. */
function belowTitles(lines: readonly Line[]): Line | undefined {
  const width = lines.at(-1)?.cells.length ?? 0;
  const isTitle = ({ cells, filled, roles }: Line): boolean => filled === 1 && cells[0] !== '' && roles === 0;
  // A text may start with a hashtag, a column may be named "#", and NumPy writes the header as a comment.
  const isComment = ({ isComment: hasMark, cells, filled, roles, content }: Line): boolean =>
    hasMark && (cells.length !== width || (roles === 0 && (filled === 1 || /^\s*#+\s/.test(content))));
  const position = lines.findIndex((line) => line.namesFile || !(isComment(line) || isTitle(line)));
  const [first, ...rows] = position < 0 ? [] : lines.slice(position);
  const isTable =
    first &&
    first.filled > 1 &&
    rows.length > 0 &&
    areTypically(rows, ({ cells }) => cells.length === first.cells.length);
  return isTable ? first : lines.find((line) => line.namesFile || !isComment(line));
}

/** Titles and comments are common, but a line with several cells, or above a table without known names, may be a row. */
function skipWarnings(skipped: readonly Line[], first: Line, file: string): string[] {
  const mayBeRow = ({ filled, isComment }: Line): boolean =>
    first.roles > 0 ? filled > 1 && !isComment : filled > 1 || !isComment;
  const example = skipped.find(mayBeRow)?.content.trim().slice(0, quotedCharactersMax);
  if (example === undefined) return [];
  const found = `the table starts at line ${first.index + 1}`;
  return [`${file}: ${found}; skipped ${plural(skipped.length, 'line')} above it, including "${example}"`];
}

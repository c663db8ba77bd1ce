// The row types of tables, and a reader for the headerless `PATH LABEL` and `PATH` files of many video and image
// datasets.

import path from 'node:path';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { clipModality } from '@thaw/tasks/modalities/clips/clips.ts';
import type { SampleFiles } from '@thaw/tasks/modalities/modality.ts';
import { InputLedger } from '../accounting/input-ledger.ts';
import type { ParquetFile } from '../records/parquet-file.ts';
import { linesOf } from '../records/text-lines.ts';
import { areTypically } from '../shared/typical.ts';

export interface Row {
  readonly values: readonly string[];
  /** Line of the row in its file, counted from 1. */
  readonly line: number;
  /** "LINE.N" if the row is the Nth JSON object on its line; absent if it is the first. */
  readonly position?: string;
  /** JSON arrays and objects in cells, by column index. */
  readonly structures?: ReadonlyMap<number, object>;
}

export interface CsvRows {
  /** The file type for the summary of a dataset; absent for CSV. */
  readonly format?: string;
  /** The columns of embedded files, and access to them by a row's `line` - 1. */
  readonly binary?: Pick<ParquetFile, 'embedded' | 'bytesAt'>;
  /** The delimiter, if the format has a single one. */
  readonly separator?: string;
  readonly header: readonly string[];
  /**
   * Rows with as many values as the header. Each iteration parses them again, because a million rows would use too much
   * memory.
   */
  readonly rows: Iterable<Row>;
  /** Warnings about how the table was read, one sentence each. */
  readonly warnings?: readonly string[];
  /** Name of the label writer for this file's format; absent for CSV. */
  readonly labelForm?: string;
  /** Whether the rows are conversations, which need the chat task. */
  readonly areConversations?: boolean;
  /** Whether the file is a plain list of paths, without a header or labels. */
  readonly hasOnlyPaths?: true;
}

/** Returns a row with only these columns. */
export function withColumns(row: Row, indices: readonly number[]): Row {
  const structures = [...(row.structures ?? [])].map(([index, value]) => [indices.indexOf(index), value] as const);
  return { ...row, values: indices.map((index) => row.values[index] ?? ''), structures: new Map(structures) };
}

/** Yields the non-empty cells of a column. */
export function* cellsOf(rows: Iterable<Row>, column: number): Generator<string> {
  for (const { values } of rows) if (values[column]) yield values[column];
}

/** Returns the first `count` rows or records. */
export function firstRows<Item>(rows: Iterable<Item>, count: number): Item[] {
  const first: Item[] = [];
  for (const row of rows) if (first.push(row) === count) break;
  return first;
}

interface ListSource {
  readonly ledger?: InputLedger | undefined;
  readonly file: string;
  readonly of: SampleFiles;
  /** Whether a value without an extension names one of the dataset's files. */
  readonly namesFile?: ((value: string) => boolean) | undefined;
}

/** Number of leading lines that decide whether a file has a header. */
const headLines = 20;

/**
 * Returns the rows of a `PATH LABEL` or `PATH` file; null if the file has a header. Iterating the rows can throw
 * DataInvalid.
 */
export function pathLabelRows(text: string, source: ListSource): CsvRows | null {
  const head = firstRows(linesOf(text), headLines).map(({ content }) => content.trim());
  const [first = ''] = head;
  const hasExtension = (name: string): boolean => source.of.extensions.has(path.extname(name).toLowerCase());
  const isFile = (name = ''): boolean => hasExtension(name) || (/^[^\s,;|]+$/.test(name) && !!source.namesFile?.(name));
  const isLabeled = (line: string): boolean => isFile(splitPathAndLabel(line)?.[0]);
  const [, folder] = frameCountLine.exec(first) ?? [];
  if (
    source.of.readsFrameFolders &&
    folder !== undefined &&
    !hasExtension(folder) &&
    head.some((line) => isFile(line.split(' ')[0]))
  ) {
    const rows = { [Symbol.iterator]: () => labeledRows(text, source, splitFrameCountLine) };
    return { format: 'lines of frame folders, frame counts and labels', header: ['path', 'frames', 'label'], rows };
  }
  const timed = head.map(splitTimedLine);
  // Three integers could also be three labels, or a label and frame numbers.
  const hasSeconds = timed.some((cells) => cells?.slice(2).join().includes('.'));
  if (hasSeconds && hasExtension(timed[0]?.[0] ?? '') && areTypically(timed, isClipRange)) {
    const rows = { [Symbol.iterator]: () => labeledRows(text, source, splitTimedLine) };
    return { format: 'lines of paths, labels and time ranges', header: ['path', 'label', 'start', 'end'], rows };
  }
  // A first line with a path is no header, even if it lacks the label that the other lines have.
  const isFirstLabeled = hasExtension(splitPathAndLabel(first)?.[0] ?? '');
  if (
    isFirstLabeled ||
    (!/[,;|\t]/.test(first) && (isLabeled(first) || isFile(first)) && areTypically(head, isLabeled))
  ) {
    const rows = { [Symbol.iterator]: () => labeledRows(text, source) };
    return { format: 'lines of paths and labels', header: ['path', 'label'], rows };
  }
  // Files may be missing, so half of the lines suffice.
  const paths = /[,;|\t]/.test(first) || /^(path|id|file|image|video)\w*$/i.test(first) ? [] : head.filter(isFile);
  if (source.of.canBeInline || 2 * paths.length <= head.length || (!isFile(first) && !first.includes('/'))) {
    refuseOther(first, source);
    return null;
  }
  const rows = function* (): Generator<Row> {
    for (const { content, line } of linesOf(text)) yield { values: [content.trim()], line };
  };
  return { format: 'lines of paths', header: ['path'], rows: { [Symbol.iterator]: rows }, hasOnlyPaths: true };
}

/** Rejects formats of other frameworks that resemble `PATH LABEL`. Throws DataInvalid. */
function refuseOther(first: string, { file, of }: ListSource): void {
  const words = first.trim().split(/\s+/);
  const isFile = (word: string): boolean => of.extensions.has(path.extname(word).toLowerCase());
  const index = words.findIndex(isFile);
  const labels = words.slice(index + 1);
  const expected = `expected a path and one label in each line, such as a.${of.hasTimeRanges ? 'mp4' : 'png'} run`;
  const refuse = (found: string): never => {
    throw new ThawError('DataInvalid', `${file}:1: found "${first.trim()}", ${found}`);
  };
  if (index >= 0 && labels.length > 1 && labels.every((word) => /^\d+$/.test(word)))
    refuse(`a path with ${labels.length} labels; ${expected}`);
  if (of.hasTimeRanges && /^[^,;\t|]*[^\d\s,;\t|][^,;\t|]*(\s+\d+){2,3}$/.test(first.trim()))
    refuse(`which looks like a folder of frames; ${expected}, or an existing folder, its frame count and one label`);
}

/** Splits a line into path and label at the last separator. Paths may contain spaces and commas, but labels may not. */
function splitPathAndLabel(line: string): readonly [location: string, label: string] | null {
  const [, location, label] = /^(.*\S)(?:\s+|\s*[,;]\s*)([^\s,;]+)$/.exec(line.trim()) ?? [];
  return location === undefined || label === undefined ? null : [location.replace(/[,;]$/, ''), label];
}

/** A line of the lists that TSN and MMAction2 write for extracted frames. */
const frameCountLine = /^(\S+) +(\d+) +(\d+)$/;

function splitFrameCountLine(line: string): readonly string[] | null {
  return frameCountLine.exec(line.trim())?.slice(1) ?? null;
}

/** Splits a line of DALI's file lists: `PATH LABEL START END`, or `PATH LABEL` for a whole video. */
function splitTimedLine(line: string): readonly string[] | null {
  const [, file, label = '', start = '0', end = ''] =
    /^([^\t]+?\.\w+) +([^\s.]+)(?: +([\d.]+) +([\d.]+))?$/.exec(line.trim()) ?? [];
  return file === undefined ? null : [file, label, start, end];
}

function isClipRange(cells: readonly string[] | null): boolean {
  const [file = '', , start, end] = cells ?? [];
  return clipModality.extensions.has(path.extname(file).toLowerCase()) && (end === '' || Number(end) > Number(start));
}

function* labeledRows(
  text: string,
  { file, ledger = new InputLedger() }: ListSource,
  split: (line: string) => readonly string[] | null = splitPathAndLabel,
): Generator<Row> {
  for (const { content, line } of linesOf(text)) {
    const values = split(content);
    if (values) yield { values, line };
    else {
      const problem = `${file}:${line}: found "${content}"; expected a path and a label`;
      ledger.rejectRow({ file, line }, new ThawError('DataInvalid', problem));
    }
  }
}

/** Returns the fallback id of a row: its file name and line. */
export function rowId({ position, line }: Row, file: string): string {
  return `${path.basename(file)}:${position ?? line}`;
}

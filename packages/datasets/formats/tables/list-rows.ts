// Converts the rows of a table to samples. Each row becomes a sample, or is counted as missing, incomplete or invalid.

import path from 'node:path';
import { setImmediate as turn } from 'node:timers/promises';
import { CountList, TextList } from '@thaw/common/data/columns.ts';
import { splitNames, type TimeRange } from '@thaw/common/data/manifest.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { labelRules } from '@thaw/common/labels/label-kinds.ts';
import { joinQuestion } from '@thaw/tasks/modalities/texts/question-text.ts';
import { type ListedSample, SampleList } from '../../sample-list.ts';
import type { InputLedger } from '../accounting/input-ledger.ts';
import type { DatasetFiles } from '../joins/dataset-files.ts';
import type { ListedFiles } from '../joins/listed-files.ts';
import type { ReaderOptions, SampleReadOptions } from '../sample-format.ts';
import { isMinusOne, skipMinusOne, type TrainingLabels } from '../shared/minus-one.ts';
import { splitNamed } from '../shared/split-names.ts';
import { expectedTime } from '../shared/times.ts';
import { isUnlabeledName, unlabeledRemedy } from '../shared/unlabeled-names.ts';
import { tie, tieError } from '../shared/votes.ts';
import type { TagIndices } from '../tags/tag-indices.ts';
import type { TableColumns, TimeRangeColumns } from './column-names.ts';
import { structureText } from './json-rows.ts';
import { isBlankRow, isUnlabeled, lackingColumn } from './missing.ts';
import { whyNoValue } from './missing-values.ts';
import { notANumberText } from './numbers/number-labels.ts';
import { parseNumber } from './numbers/parse-number.ts';
import { otherGroupsIn } from './source-columns.ts';
import { type CsvRows, type Row, rowId } from './table-rows.ts';
import { parseTimeRange } from './time-ranges.ts';

export interface TableReadOptions extends SampleReadOptions {
  /** For a table on a web server, which has no listing: its content, and the base URL of its paths. */
  readonly remote?: { readonly bytes: Uint8Array; readonly root: string };
  /** The files that the rows can name. Default: those near the table. */
  readonly dataset?: DatasetFiles | undefined;
  /** Returns the labels that decide what -1 means, if the table is one of several. */
  readonly trainingLabels?: (() => Promise<TrainingLabels>) | undefined;
}

interface OpenedTable {
  readonly file: string;
  /** The folder or URL that paths are relative to. */
  readonly root: string;
  readonly list: CsvRows;
  readonly columns: TableColumns;
  readonly tags: TagIndices | null;
  /** Null for inline samples, and for those on a web server. */
  readonly files: ListedFiles | null;
  /** Whether the label -1 means no label. Called at most once. */
  skipsMinusOne(): Promise<boolean>;
}

const rowsPerYield = 10_000;

/** Returns the samples, and the position of each JSON object on its line. Throws DataInvalid. */
export async function listRows(table: OpenedTable, reading: TableReadOptions & ReaderOptions) {
  const { file, root, list, columns, tags, files } = table;
  const { mayMiss, remote, written, ledger } = reading;
  const { header, rows, binary } = list;
  const read = new SampleList(root);
  const [lines, locations] = [new CountList(), new TextList()];
  const sampleColumn = header[columns.path] as string;
  const embedded = written && binary?.embedded.includes(sampleColumn) ? binary : undefined;
  const csv = { file, header, isRemote: remote !== undefined };
  let unlabeled = 0;
  let skipsMinusOne: boolean | undefined;
  for (const row of rows) {
    const { line, position } = row;
    if (isBlankRow(row, columns) || isUnlabeled(row, columns)) {
      const isMetadata = isBlankRow(row, columns);
      ledger.skip({ kind: 'row', name: isMetadata ? 'blank' : 'unlabeled', location: `${file}:${line}`, isMetadata });
      if (!isMetadata) unlabeled += 1;
      continue;
    }
    const cell = row.values[columns.label ?? -1] ?? '';
    // The cell of a multi-label table is a JSON array.
    const name = tags ? cell.slice('["'.length, -'"]'.length) : cell;
    if (isUnlabeledName(name, reading)) {
      ledger.skip({ kind: 'row', name: 'unlabeled', location: `${file}:${line}`, remedy: unlabeledRemedy(name) });
      unlabeled += 1;
      continue;
    }
    if (isMinusOne(cell)) {
      skipsMinusOne ??= await table.skipsMinusOne();
      if (skipsMinusOne) {
        skipMinusOne(`${file}:${line}`, ledger);
        unlabeled += 1;
        continue;
      }
    }
    const bytes = embedded && (await embedded.bytesAt(sampleColumn, line - 1));
    const lacking = embedded && !bytes ? columns.path : lackingColumn(row, columns);
    if (lacking !== undefined) {
      const id = row.values[columns.id ?? (embedded ? -1 : columns.path)] || rowId(row, file);
      read.lacking.push({ id, column: header[lacking] as string, line });
      continue;
    }
    const parsed = ledger.parseRow({ file, line: position ?? line }, () => {
      const sample = sampleOf(row, columns, csv);
      requireLabel(sample.label, { file, row }, reading);
      return sample;
    });
    if (!parsed) continue;
    const listed = tags ? tags.tagged(parsed) : parsed;
    const found = files?.find(row) ?? null;
    if (!columns.hasInlineSamples && isIgnored(found ?? listed.file, [root, files?.match?.root], ledger)) continue;
    const sample = columns.hasInlineSamples
      ? { ...listed, file, ...written?.add(bytes ?? textOf(row, columns)) }
      : remote
        ? { ...listed, file: fileBelow(remote.root, listed.file, { file, row }) }
        : found !== null && files?.match?.idOf && !listed.timeRange
          ? { ...listed, id: files.match.idOf(found), file: found }
          : ledger.parseRow({ file, line }, () => asOnDisk(listed, found, { file, row }));
    if (!sample) continue;
    if (mayMiss && files && found === null) {
      read.missing.push(sample.id);
      const classes: readonly string[] = tags ? JSON.parse(parsed.label) : [parsed.label];
      if ((sample.set ?? 'train') === 'train') read.missingClasses.push(...classes);
    } else {
      read.push(sample);
      lines.push(line);
      if (columns.id !== undefined) locations.push(position ?? '');
    }
    // Yield to the event loop, so that signals are handled.
    if (lines.length % rowsPerYield === 0) await turn();
  }
  if (read.missing.length > 0) read.searched = files?.searched;
  read.lists.push({ file, lines, separator: list.separator });
  return { read, locations, unlabeled };
}

/**
 * Counts a row whose file matches `data.ignore`, relative to one of the `roots`. The paths of a remote table are
 * already relative.
 */
function isIgnored(file: string, roots: readonly (string | undefined)[], ledger: InputLedger): boolean {
  if (ledger.ignore.isEmpty) return false;
  const [name] = roots.flatMap(
    (root) => (root && ledger.ignore.patternOf(path.isAbsolute(file) ? path.relative(root, file) : file)) ?? [],
  );
  if (name !== undefined) ledger.skip({ kind: 'row', name, location: file });
  return name !== undefined;
}

/** Throws DataInvalid for a spreadsheet error as a class, and for a regression target that is not a number. */
function requireLabel(label: string, { file, row }: RowLocation, { labels = 'classes' }: TableReadOptions): void {
  const { stored } = labelRules(labels);
  const why = stored === 'class' && whyNoValue(label);
  const problem = why
    ? `, ${why}; expected a class in every row: fix the cell, or delete the row`
    : stored === 'number' && !parseNumber(label) && notANumberText(label);
  if (problem) throw new ThawError('DataInvalid', `${file}:${row.line}: found the label "${label}"${problem}`);
}

/** Returns the row's text or text pair. */
function textOf({ values }: Row, { path: first, textPair }: TableColumns): string {
  const text = values[first] ?? '';
  return textPair === undefined ? text : joinQuestion(text, values[textPair] ?? '');
}

interface Csv {
  readonly file: string;
  readonly header: readonly string[];
  /** True for a remote table, whose paths are left unresolved. */
  readonly isRemote: boolean;
}

/** Converts a complete row to a sample. Throws DataInvalid if a cell contains several values. */
function sampleOf(row: Row, columns: TableColumns, { file, header, isRemote }: Csv): ListedSample {
  const { values, line, structures } = row;
  const value = (index: number): string => {
    const structure = structures?.get(index);
    if (!structure) return values[index] ?? '';
    if (structure === tie) throw tieError(`${file}:${line}`);
    const found = `column "${header[index]}" contains ${structureText(structure)}`;
    const holdsText = columns.hasInlineSamples && index === columns.path;
    const several = index === columns.label && Array.isArray(structure);
    const multiLabelHint = several ? '; for multi-label data, use imageTagging, videoTagging or textTagging' : '';
    const expected = holdsText
      ? 'expected one string; for conversations, use task: chat'
      : `expected one value${multiLabelHint}`;
    throw new ThawError('DataInvalid', `${file}:${line}: ${found}; ${expected}`);
  };
  const optional = (index: number | undefined): string | undefined => (index === undefined ? undefined : value(index));
  // An inline text is identified by its line. An empty text is a bad sample, like an empty file.
  const isText = columns.hasInlineSamples && !structures?.has(columns.path);
  const location = isText ? rowId(row, file) : value(columns.path);
  // Throws if the second text of a pair is an array or object.
  optional(columns.textPair);
  const [label = '', split] = [optional(columns.label), optional(columns.split)];
  const set = split === undefined ? undefined : splitNamed(split);
  if (split !== undefined && !set) {
    throw new ThawError('DataInvalid', `${file}:${line}: split: found "${split}"; expected ${splitNames.join(', ')}`);
  }
  const timeRange =
    columns.timeRange && timeRangeIn(values, columns.timeRange, { position: `${file}:${line}`, header });
  // Time ranges of one video are correlated, so they belong in the same split.
  const ownGroup = optional(columns.group) ?? (timeRange && location);
  const likelyGroup = columns.likelyGroup === undefined ? '' : (values[columns.likelyGroup] ?? '');
  return {
    id: optional(columns.id) ?? (timeRange ? `${location} ${timeRange.start}-${timeRange.end ?? ''}` : location),
    file: isRemote ? location : path.resolve(path.dirname(file), location),
    label,
    ...(ownGroup !== undefined && { group: ownGroup }),
    ...(likelyGroup !== '' && { likelyGroup }),
    ...otherGroupsIn(values, header, columns),
    ...(set && { set }),
    ...(timeRange && { timeRange }),
  };
}

function timeRangeIn(
  values: readonly string[],
  columns: TimeRangeColumns,
  { position, header }: { readonly position: string; readonly header: readonly string[] },
): TimeRange {
  const [start = '', end = ''] = [values[columns.start], values[columns.end]];
  const timeRange = parseTimeRange(start, end);
  if (timeRange) return timeRange;
  const [first, last] = [`"${header[columns.start]}"`, `"${header[columns.end]}"`];
  const expected = `${expectedTime(start, end)}, with ${first} before ${last}`;
  throw new ThawError('DataInvalid', `${position}: invalid time range from "${start}" to "${end}"; ${expected}`);
}

interface RowLocation {
  readonly file: string;
  readonly row: Row;
}

/**
 * Returns the URL of a file in a remote table. The file must be inside the table's folder, so that the table's author
 * cannot make this machine request other URLs.
 */
function fileBelow(root: string, location: string, { file, row }: RowLocation): string {
  const normal = path.posix.normalize(location);
  if (!/^(\/|\.\.(\/|$)|[a-z][a-z0-9+.-]*:)/i.test(normal)) return `${root}/${normal}`;
  const expected = "expected a path inside the table's folder, such as images/1.png";
  throw new ThawError('DataInvalid', `${file}:${row.line}: found ${location}; ${expected}`);
}

/** Returns the sample with the path that was `found`. Windows backslashes are converted, so its id is portable. */
function asOnDisk(sample: ListedSample, found: string | null, { file, row }: RowLocation): ListedSample {
  if (found === sample.file) return sample;
  const location = path.relative(path.dirname(file), sample.file);
  const isAbsolute = /^[a-z]:[\\/]/i.test(location);
  if (found === null && isAbsolute) {
    const expected = "expected a path relative to the table's folder, such as images/1.png";
    throw new ThawError('DataInvalid', `${file}:${row.line}: found ${location}, an absolute Windows path; ${expected}`);
  }
  const posix = found && isAbsolute ? path.relative(path.dirname(file), found) : location.replaceAll('\\', '/');
  return {
    ...sample,
    ...(sample.id === location && { id: posix }),
    file: found ?? path.resolve(path.dirname(file), posix),
  };
}

// Reads a table of samples (CSV, TSV or JSONL) row by row, using the columns that table-columns.ts finds. Paths are
// relative to the table's folder. Invalid rows are reported with their line number.

import { existsSync } from 'node:fs';
import path from 'node:path';
import { setImmediate as turn } from 'node:timers/promises';
import { CountList, TextList } from '@thaw/common/data/columns.ts';
import { isReadBy } from '@thaw/common/data/earlier-rules.ts';
import { splitNames, type TimeRange } from '@thaw/common/data/manifest.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { joinQuestion } from '@thaw/common/modalities/texts/question-text.ts';
import { plural } from '@thaw/common/text/number-text.ts';
import { nameKey } from '@thaw/common/text/same-name.ts';
import { mayRepeat } from '@thaw/common/text/text-key.ts';
import { type ListedSample, SampleList, type SampleListing } from '../../sample-list.ts';
import { textClassTasks } from '../label-studio/write-tasks.ts';
import type { SampleFormat, SampleReadOptions } from '../sample-format.ts';
import { FilesOnDisk } from '../shared/files-on-disk.ts';
import { splitNamed } from '../shared/split-names.ts';
import { withLabelColumn } from '../tags/flag-columns.ts';
import { TagIndices } from '../tags/tag-indices.ts';
import { taggedRows } from '../tags/tagged-rows.ts';
import type { TableColumns, TimeRangeColumns } from './column-names.ts';
import { readRows } from './csv-rows.ts';
import { structureText } from './json-rows.ts';
import { completeRows, isBlankRow, isUnlabeled, lackingColumn, requireCompleteRows } from './missing.ts';
import { describeTextGroups, withUniqueIds } from './shared-ids.ts';
import { withSources } from './source-columns.ts';
import { findColumns } from './table-columns.ts';
import type { CsvRows, Row } from './table-rows.ts';
import { areRangesInFiles, parseTimeRange } from './time-ranges.ts';
import { csvWriter, doccanoClassWriter } from './write-table.ts';

const rowsPerYield = 10_000;

export const sampleTable: SampleFormat = {
  title: 'a CSV/JSONL file of samples',
  writers: [csvWriter, doccanoClassWriter, textClassTasks],
  async find({ location, field, isFile }, options) {
    if (!isFile) return null;
    const read = () => readSampleTable(location, field, options);
    return { read, files: async () => new Set([location, ...(await read()).samples.files]) };
  },
};

export interface TableReadOptions extends SampleReadOptions {
  /** For a remote table: its content, and the base URL of its paths. */
  readonly remote?: { readonly bytes: Uint8Array; readonly root: string };
}

/** Reads a table of samples. Throws SourceNotFound or DataInvalid. */
export async function readSampleTable(file: string, field: string, reading: TableReadOptions): Promise<SampleListing> {
  const { of, group, mayMiss, remote, written: writing, dataRules, labels } = reading;
  const { list, known, tags, notices } = await openTable(file, field, reading);
  const { header, rows } = list;
  const isByEarlierRules = isReadBy(3, dataRules);
  const onDisk = new FilesOnDisk(isByEarlierRules ? undefined : of.extensions);
  const completeTable = { ...list, rows: completeRows(rows, known) };
  const mayGroup = field === 'spec.data.source' && group === undefined && known.likelyGroup === undefined;
  const hasClasses = labels === undefined || labels === 'classes';
  const found = mayGroup && !isByEarlierRules ? withSources(known, completeTable, { of, hasClasses }) : known;
  const { columns, warnings: columnWarnings } = await ignoreSourceVideoTimes(found, completeTable, async (location) => {
    const target = path.resolve(path.dirname(file), location);
    return remote ? null : ((await of.secondsOf?.(onDisk.find(target) ?? target)) ?? null);
  });
  if (remote && columns.hasInlineSamples) {
    const found = `${file} contains inline ${of.noun}s`;
    throw new ThawError('NotSupported', `${field}: ${found}, which only local files support; expected file:PATH`);
  }
  const root = remote?.root ?? path.dirname(file);
  const read = new SampleList(root);
  if (columns.likelyGroup !== undefined) read.groupColumn = header[columns.likelyGroup];
  const [lines, locations] = [new CountList(), new TextList()];
  let unlabeled = 0;
  for (const row of rows) {
    if (isBlankRow(row, columns)) continue;
    if (isUnlabeled(row, columns)) {
      unlabeled += 1;
      continue;
    }
    const lacking = lackingColumn(row, columns);
    if (lacking !== undefined) {
      const id = row.values[columns.id ?? columns.path] || rowId(row, file);
      read.lacking.push({ id, column: header[lacking] as string, line: row.line });
      continue;
    }
    const written = sampleOf(row, columns, { file, header, isRemote: remote !== undefined });
    const listed = tags ? tags.tagged(written) : written;
    const sample = columns.hasInlineSamples
      ? { ...listed, file, ...writing?.add(textOf(row, columns)) }
      : remote
        ? { ...listed, file: fileBelow(remote.root, listed.file, { file, row }) }
        : asOnDisk(listed, onDisk, { file, row });
    // A folder that cannot be listed may still have the file.
    const isFile = !remote && !columns.hasInlineSamples;
    if (mayMiss && isFile && onDisk.find(sample.file) === null && !existsSync(sample.file))
      read.missing.push(sample.id);
    else {
      read.push(sample);
      lines.push(row.line);
      if (columns.id !== undefined) locations.push(row.place ?? '');
    }
    // Yield to the event loop, so that signals are handled.
    if (lines.length % rowsPerYield === 0) await turn();
  }
  if (tags) read.annotationClasses = tags.names;
  const idColumn = header[columns.id ?? -1];
  const samples =
    idColumn === undefined ? read : withUniqueIds(read, { file, root, lines, locations, column: idColumn });
  if (columns.hasInlineSamples && !isByEarlierRules) describeTextGroups(samples);
  if (!mayMiss) requireCompleteRows(samples, file);
  requireUnique(samples, { file, lines, warnings: columnWarnings });
  if (group !== undefined && columns.split !== undefined) requireWholeGroups(samples, { file, lines });
  samples.labelForm = list.labelForm;
  samples.lists.push({ file, lines, separator: list.separator });
  const warnings = [...notices, ...columnWarnings];
  if (unlabeled > 0) warnings.push(`${file}: skipped ${plural(unlabeled, 'unlabeled row')}`);
  const arePairs = columns.textPair === undefined ? undefined : true;
  if (samples.length + samples.missing.length + samples.lacking.length > 0) return { samples, warnings, arePairs };
  const problem = unlabeled > 0 ? 'no row with a label' : 'no row below its header';
  throw new ThawError('DataInvalid', `${field}: ${file} has ${problem}`);
}

/** Reads the rows and finds their columns. For multi-label tasks, merges all labels of a sample into one row. */
async function openTable(file: string, field: string, reading: TableReadOptions) {
  const { of, group, encoding, remote, columns: named, mayLackNamed, dataRules, labels, hasPairs } = reading;
  const given = await readRows({ file, field, of, encoding, bytes: remote?.bytes, dataRules });
  const { areConversations, warnings = [] } = given;
  const options = { mayLackNamed, dataRules, hasPairs, areConversations, hasLabels: labels !== 'none' };
  const find = (list: CsvRows, columns = named) =>
    findColumns(list, { file, field, of, group, named: columns, ...options });
  if (labels !== 'tags') return { list: given, known: find(given), tags: null, notices: warnings };
  const { columns, notices = [], ...list } = withLabelColumn(given, { file, columns: named, group, mayLackNamed });
  const known = find(list, columns);
  const { rows, notices: rowWarnings } = taggedRows(list, known, { file, separator: named?.separator });
  return { list: { ...list, rows }, known, tags: new TagIndices(), notices: [...warnings, ...notices, ...rowWarnings] };
}

/** Returns the fallback id of a row: its file name and line. */
function rowId({ place, line }: Row, file: string): string {
  return `${path.basename(file)}:${place ?? line}`;
}

/** Returns the row's text or text pair. */
function textOf({ values }: Row, { path: first, textPair }: TableColumns): string {
  const text = values[first] ?? '';
  return textPair === undefined ? text : joinQuestion(text, values[textPair] ?? '');
}

/** Ignores the time columns if they refer to a longer video from which the files were already trimmed. */
async function ignoreSourceVideoTimes(
  columns: TableColumns,
  { header, rows }: CsvRows,
  secondsOf: (location: string) => Promise<number | null>,
): Promise<{ readonly columns: TableColumns; readonly warnings: readonly string[] }> {
  const { stretch, warnings } = columns;
  if (!stretch || stretch.isCertain) return { columns, warnings };
  const areWithinFiles = await areRangesInFiles(rows, { ...columns, stretch }, secondsOf);
  const [start, end] = [header[stretch.start], header[stretch.end]];
  const remedy = `to use them as time ranges, set data.columns: {start: "${start}", end: "${end}"}`;
  if (areWithinFiles === true) return { columns, warnings };
  const why =
    areWithinFiles === false ? 'the files are shorter and seem to be trimmed already' : 'no file reports its duration';
  const warning = `using whole files and ignoring the times in "${start}" and "${end}", because ${why}; ${remedy}`;
  return { columns: { ...columns, stretch: undefined }, warnings: [...warnings, warning] };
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
  const stretch = columns.stretch && timeRangeIn(values, columns.stretch, { place: `${file}:${line}`, header });
  // Time ranges of one video are correlated, so they belong in the same split.
  const ownGroup = optional(columns.group) ?? (stretch && location);
  const likelyGroup = columns.likelyGroup === undefined ? '' : (values[columns.likelyGroup] ?? '');
  return {
    id: optional(columns.id) ?? (stretch ? `${location} ${stretch.start}-${stretch.end ?? ''}` : location),
    file: isRemote ? location : path.resolve(path.dirname(file), location),
    label,
    ...(ownGroup !== undefined && { group: ownGroup }),
    ...(likelyGroup !== '' && { likelyGroup }),
    ...(set && { set }),
    ...(stretch && { stretch }),
  };
}

function timeRangeIn(
  values: readonly string[],
  columns: TimeRangeColumns,
  { place, header }: { readonly place: string; readonly header: readonly string[] },
): TimeRange {
  const [start = '', end = ''] = [values[columns.start], values[columns.end]];
  const timeRange = parseTimeRange(start, end);
  if (timeRange) return timeRange;
  const [first, last] = [`"${header[columns.start]}"`, `"${header[columns.end]}"`];
  const expected = `expected seconds from the start of the file, such as 12.5, with ${first} before ${last}`;
  throw new ThawError('DataInvalid', `${place}: invalid time range from "${start}" to "${end}"; ${expected}`);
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

/**
 * Resolves the sample's path to its spelling on disk. Windows backslashes are converted, so the sample gets the same id
 * on every platform.
 */
function asOnDisk(sample: ListedSample, onDisk: FilesOnDisk, { file, row }: RowLocation): ListedSample {
  const found = onDisk.find(sample.file);
  if (found !== null) return found === sample.file ? sample : { ...sample, file: found };
  const location = path.relative(path.dirname(file), sample.file);
  if (/^[a-z]:[\\/]/i.test(location)) {
    const expected = "expected a path relative to the table's folder, such as images/1.png";
    throw new ThawError('DataInvalid', `${file}:${row.line}: found ${location}, an absolute Windows path; ${expected}`);
  }
  if (!location.includes('\\')) return sample;
  const posix = location.replaceAll('\\', '/');
  const moved = path.resolve(path.dirname(file), posix);
  return {
    ...sample,
    ...(sample.id === location && { id: posix }),
    file: onDisk.find(moved) ?? moved,
  };
}

interface Lines {
  readonly file: string;
  /** Line number of each sample. */
  readonly lines: CountList;
}

interface LinesWithWarnings extends Lines {
  /** Column warnings that may explain a duplicate, such as time columns that were ignored. */
  readonly warnings: readonly string[];
}

/** Rejects duplicate rows, because a file that is listed twice could end up in two splits. */
function requireUnique(samples: SampleList, { file, lines, warnings }: LinesWithWarnings): void {
  // A file may contain several time ranges or inline samples, which have distinct ids.
  const areInFiles = samples.stretches !== undefined || samples.files.at(0) === file || samples.offsets.length > 0;
  const files = areInFiles ? [] : [['file', samples.files] as const];
  for (const [what, values] of [['id', samples.ids] as const, ...files]) {
    if (!mayRepeat(values)) continue;
    const firstLines = new Map<string, number>();
    let index = 0;
    for (const value of values) {
      const line = lines.at(index) as number;
      const first = firstLines.get(value);
      if (first !== undefined)
        throw new ThawError(
          'DataInvalid',
          [`${file}:${line}: the ${what} "${value}" is also on line ${first}`, ...warnings].join('; '),
        );
      firstLines.set(value, line);
      index += 1;
    }
  }
}

function requireWholeGroups(samples: SampleList, { file, lines }: Lines): void {
  const sets = new Map<string, string>();
  let index = 0;
  for (const { group = '', set = '' } of samples) {
    const other = sets.get(nameKey(group)) ?? set;
    if (other !== set) {
      const found = `group "${group}" is in ${set} here but in ${other} above`;
      throw new ThawError('DataInvalid', `${file}:${lines.at(index)}: ${found}; expected one split per group`);
    }
    sets.set(nameKey(group), set);
    index += 1;
  }
}

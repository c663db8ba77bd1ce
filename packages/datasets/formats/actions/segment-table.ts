// Reads tables with one action segment per row: video path, start, end and class. A row with only a path declares a
// video without actions.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { structureIn } from '../shared/cell-values.ts';
import { splitNamed } from '../shared/split-names.ts';
import { expectedTime, secondsFrom, unitRemedy } from '../shared/times.ts';
import { accountForColumns } from '../tables/account-columns.ts';
import {
  columnKey,
  nonSecondTimeColumns,
  type TableColumns,
  type TimeRangeColumns,
  timeKey,
} from '../tables/column-names.ts';
import { structureText } from '../tables/json-rows.ts';
import { completeRows } from '../tables/missing.ts';
import { whyNoValue } from '../tables/missing-values.ts';
import { readWithNames } from '../tables/open-table.ts';
import { otherGroupsIn, withSources } from '../tables/source-columns.ts';
import { findColumns } from '../tables/table-columns.ts';
import { type CsvRows, type Row, rowId } from '../tables/table-rows.ts';
import { findSeparator, readTags, tagsInList } from '../tags/read-tags.ts';
import type { ListedVideo, ListedVideos, SegmentSource } from './listed-video.ts';
import { segmentFormat } from './segment-format.ts';

/** Column names for the duration of the whole video. */
const durationColumns = new Set(['videoduration', 'videolength', 'mediaduration', 'medialength', 'fileduration']);

export const segmentTable = segmentFormat('a table with the columns path, start, end and label', async (source) => {
  const { given, named } = await readWithNames(source.file, source.field, source);
  return segmentsOf(given, { ...source, columns: named });
});

/** Columns that repeat the times in another form, or that describe the video file. */
const metadataColumns = /^(duration|length|fps?|framerate|width|height|resolution|(start|end|stop)frame)$/;

/** The columns of an annotation tool's table, whose label cells always contain one class. */
export interface ToolColumns {
  /** The columns from which the standard ones are derived. */
  readonly used: readonly string[];
  readonly metadata: RegExp;
}

/** Returns the videos and segments of a table. Throws DataInvalid. */
export function segmentsOf(list: CsvRows, source: SegmentSource, tool?: ToolColumns): ListedVideos {
  const { file, field, ledger } = source;
  const columns = columnsOf(list, source);
  const { header, rows, separator, warnings = [] } = list;
  const seconds = header.findIndex((name) => durationColumns.has(timeKey(name)));
  const { label, timeRange, split, group, likelyGroup } = columns;
  const derivedFrom = tool?.used.map((name) => header.indexOf(name)) ?? [];
  const used = [
    columns.path,
    label,
    timeRange.start,
    timeRange.end,
    split,
    group,
    likelyGroup,
    ...(columns.otherGroups ?? []),
    seconds,
    ...derivedFrom,
  ];
  const isMetadata = (name: string) => metadataColumns.test(timeKey(name)) || tool?.metadata.test(name) === true;
  accountForColumns(list, { file, ledger, used, isMetadata });
  ledger.describe({
    labels: `column "${header[label]}", from "${header[timeRange.start]}" to "${header[timeRange.end]}" in seconds`,
    ...(split !== undefined && { splits: `column "${header[split]}"` }),
  });
  const labelsOf = tool ? undefined : segmentLabels(list, label, source);
  const reading = { columns, seconds, header, file, labelsOf };
  const misplaced: ListedVideos['misplaced'][number][] = [];
  const videos: ListedVideo[] = [];
  for (const row of rows) {
    const read = ledger.parseRow({ file, line: row.position ?? row.line }, () => videoOf(row, reading));
    if (!read) continue;
    if (typeof read.reason === 'string') misplaced.push({ id: rowId(row, file), reason: read.reason });
    if (read.video) videos.push(read.video);
  }
  if (videos.length === 0) throw new ThawError('DataInvalid', `${field}: ${file} has no row with a video`);
  return {
    videos,
    misplaced,
    separator,
    warnings: [...warnings, ...columns.warnings],
    groupColumn: header[columns.likelyGroup ?? -1],
  };
}

type SegmentColumns = TableColumns & { readonly label: number; readonly timeRange: TimeRangeColumns };

/** Throws DataInvalid if a column is missing. */
function columnsOf(list: CsvRows, source: SegmentSource): SegmentColumns {
  const { file, field, of, group, columns: named, mayLackNamed } = source;
  const videoModality = { ...of, hasTimeRanges: true, canBeInline: false };
  const found = findColumns(list, { file, field, of: videoModality, group, named, mayLackNamed });
  const { label, timeRange } = found;
  if (label === undefined || !timeRange) throw new ThawError('DataInvalid', `${file}: ${missingTimesMessage(list)}`);
  const mayGroup = field === 'spec.data.source' && group === undefined && found.likelyGroup === undefined;
  const whole = { ...list, rows: completeRows(list.rows, found) };
  return { ...(mayGroup ? withSources(found, whole, { of, hasClasses: false }) : found), label, timeRange };
}

function missingTimesMessage({ header }: CsvRows): string {
  const other = header.filter((name) => nonSecondTimeColumns.test(columnKey(name)));
  const remedy = 'expected "start" and "end" in seconds, or their names in data.columns: {start: NAME, end: NAME}';
  if (other.length === 0) return `found the columns ${header.join(', ')}; ${remedy}`;
  const found = `found times in "${other.join('" and "')}"`;
  return `${found}; ${remedy}; ${unitRemedy}`;
}

interface RowContext {
  /** Absent if each cell contains one class. */
  readonly labelsOf: ReturnType<typeof segmentLabels> | undefined;
  readonly columns: SegmentColumns;
  /** Index of the video duration column; -1 if there is none. */
  readonly seconds: number;
  readonly header: readonly string[];
  readonly file: string;
}

interface ReadRow {
  readonly video?: ListedVideo;
  /** Why the row has no valid segment, as a predicate to follow its location; absent for a valid row. */
  readonly reason?: string;
}

/** Returns null for an empty row. Throws DataInvalid for a malformed row. */
function videoOf(row: Row, { columns, seconds: durationColumn, header, file, labelsOf }: RowContext): ReadRow | null {
  const { values, line } = row;
  const value = (index: number | undefined): string => {
    const structure = row.structures?.get(index ?? -1);
    if (!structure) return (values[index ?? -1] ?? '').trim();
    const found = `column "${header[index as number]}" contains ${structureText(structure)}`;
    throw new ThawError('DataInvalid', `${file}:${line}: ${found}; expected a single value, and one row per segment`);
  };
  const { path: pathColumn, label, timeRange, split, group, likelyGroup } = columns;
  const indices = [label, timeRange.start, timeRange.end];
  const names = labelsOf?.(row) ?? [value(label)];
  const cells = [names.join('|'), value(timeRange.start), value(timeRange.end)] as const;
  const [name, first, last] = cells;
  const isEmpty = name === '' && first === '' && last === '';
  if (value(pathColumn) === '') return isEmpty ? null : { reason: `has no "${header[pathColumn]}"` };
  const set = splitNamed(value(split));
  if (split !== undefined && !set)
    throw new ThawError(
      'DataInvalid',
      `${file}:${line}: unknown split "${value(split)}"; expected train, validation or test`,
    );
  const seconds = secondsFrom(value(durationColumn));
  const video = {
    name: value(pathColumn),
    line,
    segments: [],
    ...(set && { set }),
    ...(group !== undefined && { group: value(group) }),
    ...(value(likelyGroup) !== '' && { likelyGroup: value(likelyGroup) }),
    ...otherGroupsIn(values, header, columns),
    ...(seconds > 0 && { seconds }),
  };
  if (isEmpty) return { video };
  const lacking = indices[cells.indexOf('')];
  if (lacking !== undefined) return { video, reason: `has no "${header[lacking]}"` };
  const noValueReason = whyNoValue(name);
  if (noValueReason !== null) return { video, reason: `has the label "${name}", ${noValueReason}` };
  const [start, end] = [secondsFrom(first), secondsFrom(last)];
  const invalidTime = Number.isNaN(start) ? first : Number.isNaN(end) ? last : null;
  if (invalidTime !== null)
    return { video, reason: `has the invalid time "${invalidTime}" (${expectedTime(invalidTime)})` };
  const times = { start, end, isClockTime: last.includes(':'), location: rowId(row, file) };
  return { video: { ...video, segments: names.map((one) => ({ name: one, ...times })) } };
}

/**
 * Returns a function that gives a row's class names, or null for a cell with other content. Class names may contain
 * commas and semicolons, so these separate only names that also occur alone. Throws DataInvalid for mixed separators.
 */
function segmentLabels(
  { header, rows }: CsvRows,
  position: number,
  { file, columns }: SegmentSource,
): (row: Row) => readonly string[] | null {
  const cellOf = ({ values }: Row): string => (values[position] ?? '').trim();
  const cells = new Set(Array.from(rows, cellOf));
  const isCombined = (cell: string): boolean =>
    cell.includes('|') || (/[;,\n]/.test(cell) && cell.split(/[;,\n]/).every((part) => cells.has(part.trim())));
  const combined = [...cells].filter(isCombined).map((cell) => ({ values: [cell], line: 0 }));
  const separator =
    columns?.separator ??
    findSeparator({ rows: combined, position: 0, column: `${file}: column "${header[position]}"` });
  return (row) => {
    const cell = cellOf(row);
    const list = row.structures?.get(position) ?? structureIn(cell);
    if (typeof list === 'object' && list !== null) return tagsInList(list);
    return separator !== null && cell.includes(separator) ? readTags(cell, separator) : [cell];
  };
}

// Parses time ranges in tables, and decides whether they refer to the listed files.

import type { TimeRange } from '@thaw/common/data/manifest.ts';
import { secondsFrom, type UnitProblem, unitProblem } from '../shared/times.ts';
import { areExceptions, spread } from '../shared/typical.ts';
import type { TableColumns, TimeRangeColumns } from './column-names.ts';
import { cellsOf, type Row, rowId } from './table-rows.ts';

/** Largest time in seconds, whose milliseconds fit into 32 bits. */
const secondsMax = 4_000_000;

/** Parses a time range; null if it is invalid. An empty end means the end of the file. */
export function parseTimeRange(start: string, end: string): TimeRange | null {
  const timeRange = { start: secondsFrom(start), ...(end !== '' && { end: secondsFrom(end) }) };
  const { end: last = secondsMax - 1 } = timeRange;
  return timeRange.start >= 0 && last > timeRange.start && last < secondsMax ? timeRange : null;
}

/** Number of files to probe, and the number for a second look if a single file disagrees. */
const [probedFiles, probedFilesMax] = [8, 40];

type TimedColumns = TableColumns & { readonly timeRange: TimeRangeColumns };
/** Returns the duration of a row's file; null if it is unknown. */
export type SecondsOf = (row: Row) => Promise<number | null>;

/**
 * Whether the times are ranges within the listed files. Public datasets often list where each clip was trimmed from a
 * longer video; a file that ends before the middle of its range is such a clip. Returns null if no duration is known.
 */
export async function areRangesInFiles(
  rows: Iterable<Row>,
  { path: name, timeRange }: TimedColumns,
  secondsOf: SecondsOf,
): Promise<boolean | null> {
  const listed = [...rows];
  const files = new Set(listed.map(({ values }) => values[name]));
  const rangeKey = ({ values }: Row): string => `${values[name]} ${values[timeRange.start]} ${values[timeRange.end]}`;
  const ranges = files.size < listed.length ? new Set(listed.map(rangeKey)).size : files.size;
  // A trimmed clip has only one range.
  if (ranges > files.size && !areExceptions(ranges - files.size, ranges)) return true;
  const probe = async (count: number) => {
    const found = { known: 0, outside: 0 };
    for (const row of spread(listed, count)) {
      const range = parseTimeRange(row.values[timeRange.start] ?? '', row.values[timeRange.end] ?? '');
      const seconds = await secondsOf(row);
      if (!range || seconds === null) continue;
      found.known += 1;
      if (seconds <= (range.start + (range.end ?? range.start)) / 2) found.outside += 1;
    }
    return found;
  };
  const first = await probe(probedFiles);
  const { known, outside } = first.outside === 1 && listed.length > probedFiles ? await probe(probedFilesMax) : first;
  if (known === 0) return ranges > files.size || null;
  return areExceptions(outside, known);
}

/** Compares all ranges of a few files with their durations. More files are probed only if the first ones disagree. */
export async function probeUnit(
  { rows, file }: { readonly rows: Iterable<Row>; readonly file: string },
  { path: name, timeRange }: TimedColumns,
  secondsOf: SecondsOf,
): Promise<UnitProblem | null> {
  const names = spread([...new Set(cellsOf(rows, name))], probedFilesMax);
  const byFile = new Map(names.map((one) => [one, [] as Row[]]));
  for (const row of rows) byFile.get(row.values[name] ?? '')?.push(row);
  const timesOf = (row: Row) => {
    const [first = '', last = ''] = [row.values[timeRange.start], row.values[timeRange.end]];
    const [start, end] = [secondsFrom(first), secondsFrom(last || first)];
    const location = rowId(row, file);
    return end >= start ? [{ start, end, isClockTime: (last || first).includes(':'), location }] : [];
  };
  const probe = async (count: number) => {
    const videos = spread([...byFile], count).map(async ([id, fileRows]) => {
      const seconds = fileRows[0] && (await secondsOf(fileRows[0]));
      return seconds ? [{ id, seconds, segments: fileRows.flatMap(timesOf) }] : [];
    });
    return unitProblem((await Promise.all(videos)).flat());
  };
  const problem = await probe(probedFiles);
  return problem && byFile.size > probedFiles ? probe(probedFilesMax) : problem;
}

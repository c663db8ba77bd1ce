// Parses time ranges in tables, and decides whether they refer to the listed files.

import type { TimeRange } from '@thaw/common/data/manifest.ts';
import { areExceptions, spread } from '../shared/typical.ts';
import type { TableColumns, TimeRangeColumns } from './column-names.ts';
import type { Row } from './table-rows.ts';

/**
 * Parses 12.5 or 0:00:12.5 as seconds; NaN for anything else. A time with one colon is ambiguous between minutes and
 * hours.
 */
export function secondsFrom(text: string): number {
  const [, hours, minutes, seconds] = /^(\d+):([0-5]\d):([0-5]\d(?:\.\d+)?)$/.exec(text) ?? [];
  if (hours !== undefined) return 3600 * Number(hours) + 60 * Number(minutes) + Number(seconds);
  return text.trim() === '' ? Number.NaN : Number(text);
}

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

/**
 * Whether the times are ranges within the listed files. Public datasets often list where each clip was trimmed from a
 * longer video; a file that ends before the middle of its range is such a clip. Returns null if no duration is known.
 */
export async function areRangesInFiles(
  rows: Iterable<Row>,
  { path, timeRange }: TableColumns & { readonly timeRange: TimeRangeColumns },
  secondsOf: (row: Row) => Promise<number | null>,
): Promise<boolean | null> {
  const listed = [...rows];
  const files = new Set(listed.map(({ values }) => values[path]));
  const rangeKey = ({ values }: Row): string => `${values[path]} ${values[timeRange.start]} ${values[timeRange.end]}`;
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

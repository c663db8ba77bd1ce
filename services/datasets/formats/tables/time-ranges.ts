// Parses time ranges in tables, and decides whether they refer to the listed files.

import type { TimeRange } from '@thaw/common/data/manifest.ts';
import { mayRepeat } from '@thaw/common/text/text-key.ts';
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

const probedFilesMax = 8;

/**
 * Whether the times are ranges within the listed files. Public datasets often list where each clip was trimmed from a
 * longer video; a file that ends before the middle of its range is such a clip. Returns null if no duration is known.
 */
export async function areRangesInFiles(
  rows: Iterable<Row>,
  columns: TableColumns & { readonly stretch: TimeRangeColumns },
  secondsOf: (location: string) => Promise<number | null>,
): Promise<boolean | null> {
  const listed = Array.from(rows, ({ values }) => values);
  const locations = listed.map((values) => values[columns.path] ?? '');
  // A file is listed twice only if the rows are different ranges of it.
  if (mayRepeat(locations) && new Set(locations).size < locations.length) return true;
  let known: boolean | null = null;
  const count = Math.min(probedFilesMax, listed.length);
  for (let i = 0; i < count; i++) {
    const values = listed[Math.floor((i * listed.length) / count)] as readonly string[];
    const timeRange = parseTimeRange(values[columns.stretch.start] ?? '', values[columns.stretch.end] ?? '');
    const seconds = await secondsOf(values[columns.path] ?? '');
    if (!timeRange || seconds === null) continue;
    if (seconds <= (timeRange.start + (timeRange.end ?? timeRange.start)) / 2) return false;
    known = true;
  }
  return known;
}

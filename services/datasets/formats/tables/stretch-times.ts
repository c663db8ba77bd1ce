// Reads the times of stretches from lists, and finds out whether a list of files with times means stretches of these
// files.

import type { Stretch } from '@thaw/common/data/manifest.ts';
import { mayRepeat } from '@thaw/common/text/text-key.ts';
import type { ListColumns, StretchColumns } from './column-names.ts';
import type { Row } from './list-rows.ts';

/**
 * Seconds in a text such as 12.5 or 0:00:12.5; NaN for anything else. A time with one colon could be minutes or hours.
 */
export function secondsFrom(text: string): number {
  const [, hours, minutes, seconds] = /^(\d+):([0-5]\d):([0-5]\d(?:\.\d+)?)$/.exec(text) ?? [];
  if (hours !== undefined) return 3600 * Number(hours) + 60 * Number(minutes) + Number(seconds);
  return text.trim() === '' ? Number.NaN : Number(text);
}

/** Largest time in seconds, whose milliseconds fit into 32 bits. */
const secondsMax = 4_000_000;

/** A stretch from its two times; null where they are invalid. An empty end stands for the end of the file. */
export function stretchFrom(start: string, end: string): Stretch | null {
  const stretch = { start: secondsFrom(start), ...(end !== '' && { end: secondsFrom(end) }) };
  const { end: last = secondsMax - 1 } = stretch;
  return stretch.start >= 0 && last > stretch.start && last < secondsMax ? stretch : null;
}

const filesLookedAt = 8;

/**
 * Whether times are stretches of the listed files. Published lists often have the times at which clips were cut out of
 * longer videos: a file that ends before the middle of its stretch is such a clip. Null where no file tells.
 */
export async function areStretches(
  rows: Iterable<Row>,
  columns: ListColumns & { readonly stretch: StretchColumns },
  secondsOf: (location: string) => Promise<number | null>,
): Promise<boolean | null> {
  const listed = Array.from(rows, ({ values }) => values);
  const locations = listed.map((values) => values[columns.path] ?? '');
  // A file can only be listed twice for its parts.
  if (mayRepeat(locations) && new Set(locations).size < locations.length) return true;
  let known: boolean | null = null;
  const count = Math.min(filesLookedAt, listed.length);
  for (let i = 0; i < count; i++) {
    const values = listed[Math.floor((i * listed.length) / count)] as readonly string[];
    const stretch = stretchFrom(values[columns.stretch.start] ?? '', values[columns.stretch.end] ?? '');
    const seconds = await secondsOf(values[columns.path] ?? '');
    if (!stretch || seconds === null) continue;
    if (seconds <= (stretch.start + (stretch.end ?? stretch.start)) / 2) return false;
    known = true;
  }
  return known;
}

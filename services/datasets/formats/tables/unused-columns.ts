// Warns of columns that mean something to people but are not used: each is named in a sentence, with what makes it
// count.

import { setNamed } from '../folders/set-words.ts';
import { columnKey, otherTimes, timeKey, usualNames } from './column-names.ts';
import type { CsvRows } from './list-rows.ts';
import { secondsFrom } from './stretch-times.ts';

/** Returns `place` if its column holds nothing but names of sets. */
export function setsPlace({ rows }: CsvRows, place: number | undefined): number | undefined {
  if (place === undefined) return undefined;
  for (const { values } of rows) if (!setNamed(values[place] ?? '')) return undefined;
  return place;
}

/**
 * Warning about a column of sets with another name. Such a column does not count, because jobs with fractions were
 * written for such lists.
 */
export function otherSets(list: CsvRows): string[] {
  const [, names = []] = usualNames('split');
  const place = list.header.findIndex(
    (name, at) => names.includes(columnKey(name)) && setsPlace(list, at) !== undefined,
  );
  const name = list.header[place];
  if (name === undefined) return [];
  return [
    `the column "${name}" names sets and does not count; data.columns: {split: "${name}"} divides the samples by it`,
  ];
}

/** Warning about columns of times that cannot be used, with what is wrong with them. */
export function unusedTimes(list: CsvRows): string[] {
  const times = [...usualNames('start'), ...usualNames('end')].flat();
  const found = list.header.flatMap((name, place) => {
    if (otherTimes.test(columnKey(name))) return [`"${name}"`];
    if (!times.includes(timeKey(name))) return [];
    const wrong = notSeconds(list, place);
    return [wrong === undefined ? `"${name}"` : `"${name}" (with "${wrong}")`];
  });
  if (found.length === 0) return [];
  const expected = 'a stretch needs a start and an end in seconds, such as 12.5, or as 0:00:12.5';
  return [`samples are whole files, because ${found.join(' and ')} cannot be read as stretches: ${expected}`];
}

/** The first value of a column that is no time in seconds. An empty one may be an open end. */
export function notSeconds({ rows }: CsvRows, place: number): string | undefined {
  for (const { values } of rows) {
    const value = values[place] ?? '';
    if (value !== '' && !(secondsFrom(value) >= 0)) return value;
  }
  return undefined;
}

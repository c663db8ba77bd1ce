// Warns about columns that look meaningful but are not used, and explains how to enable them.

import { splitNamed } from '../shared/split-names.ts';
import { columnKey, commonColumnNames, nonSecondTimeColumns, timeKey } from './column-names.ts';
import type { CsvRows } from './table-rows.ts';
import { secondsFrom } from './time-ranges.ts';

/** Returns the column index if the column contains only split names. */
export function asSplitColumn({ rows }: CsvRows, index: number | undefined): number | undefined {
  if (index === undefined) return undefined;
  for (const { values } of rows) if (!splitNamed(values[index] ?? '')) return undefined;
  return index;
}

/**
 * Warns about a split column with a non-standard name. It is not used automatically, because existing jobs split such
 * tables by fractions.
 */
export function unusedSplitWarnings(list: CsvRows): string[] {
  const [, names = []] = commonColumnNames('split');
  const index = list.header.findIndex(
    (name, at) => names.includes(columnKey(name)) && asSplitColumn(list, at) !== undefined,
  );
  const name = list.header[index];
  if (name === undefined) return [];
  return [`ignoring the split names in the column "${name}"; to use them, set data.columns: {split: "${name}"}`];
}

/** Warns about time columns that cannot be used, and shows an invalid value. */
export function unusedTimeWarnings(list: CsvRows): string[] {
  const times = [...commonColumnNames('start'), ...commonColumnNames('end')].flat();
  const found = list.header.flatMap((name, index) => {
    if (nonSecondTimeColumns.test(columnKey(name))) return [`"${name}"`];
    if (!times.includes(timeKey(name))) return [];
    const wrong = notSeconds(list, index);
    return [wrong === undefined ? `"${name}"` : `"${name}" (with "${wrong}")`];
  });
  if (found.length === 0) return [];
  const expected = 'expected a start and an end in seconds, such as 12.5 or 0:00:12.5';
  return [`using whole files, because ${found.join(' and ')} cannot be read as time ranges: ${expected}`];
}

/** Returns a column's first value that is not a time in seconds. An empty value is a valid open end. */
export function notSeconds({ rows }: CsvRows, index: number): string | undefined {
  for (const { values } of rows) {
    const value = values[index] ?? '';
    if (value !== '' && !(secondsFrom(value) >= 0)) return value;
  }
  return undefined;
}

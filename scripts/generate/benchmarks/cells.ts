// Formats and groups the values of benchmark tables.

import type { Row } from '../markdown-table.ts';

export const twoDecimals = (value: number): string => value.toFixed(2);
export const seconds = (value: number): string => `${value < 20 ? Number(value.toPrecision(2)) : Math.round(value)} s`;
const hours = (inSeconds: number): string => `${(inSeconds / 3600).toFixed(1)} h`;
export const duration = (inSeconds: number): string =>
  inSeconds < 3600 ? `${Math.ceil(inSeconds / 60)} min` : hours(inSeconds);
export const gigabytes = (bytes: number): string => `${Number((bytes / 1e9).toPrecision(2))} GB`;
export const percent = (value: number): string => `${Math.round(100 * value)}%`;
export const grouped = (value: number): string => Math.round(value).toLocaleString('en-US');

export function found<Result>(results: readonly Result[], isWanted: (result: Result) => boolean): Result {
  const result = results.find(isWanted);
  if (result === undefined) throw new Error(`a result file lacks the case ${isWanted}`);
  return result;
}

/** Returns one row for each group of results with the same name. */
export function rowsByGroup<Result>(
  results: readonly Result[],
  nameOf: (result: Result) => string,
  row: (name: string, group: readonly Result[]) => Row,
): Row[] {
  return [...new Set(results.map(nameOf))].map((name) =>
    row(
      name,
      results.filter((result) => nameOf(result) === name),
    ),
  );
}

/** The display name of a case ID in a result file. */
export const caseName = (id: string): string =>
  id.replace('frozen for', 'paused for').replace('frozen part', 'frozen prefix').replace('pictures', 'images');

// Lists the temporal windows of samples that a model processes window by window. The cache stores one row per window,
// keyed by its position in the file, so overlapping samples of a video share rows.

import { columnsOf, type DataManifest, type SetName, timeRangeOf } from '@thaw/common/data/manifest.ts';
import type { Windowing } from '@thaw/tasks/modalities/modality.ts';
import type { SampleRef } from './level.ts';

export interface SampleWindows {
  /** Number of windows in a full-length sample. Shorter samples are padded with zero features. */
  readonly count: number;
  /** Returns the refs of a sample's windows, in order. */
  of(sample: SampleRef): readonly SampleRef[];
}

export function windowsIn(manifest: Pick<DataManifest, 'sets'>, { seconds, count }: Windowing): SampleWindows {
  const firstRowsBySplit = new Map<SetName, ReadonlyMap<string, number>>();
  const spanOf = (set: SetName, index: number) => {
    const { start, end = start + count * seconds } = timeRangeOf(columnsOf(manifest, set), index) ?? { start: 0 };
    return { first: Math.round(start / seconds), length: lengthOf((end - start) / seconds, count) };
  };
  /** The first manifest row with the sample's file. All windows of that file use it as their index. */
  const firstRowOf = ({ set, index }: SampleRef): number => {
    const { paths } = columnsOf(manifest, set);
    const rows = firstRowsBySplit.get(set) ?? new Map([...paths].map((path, row) => [path, row] as const).reverse());
    firstRowsBySplit.set(set, rows);
    return rows.get(paths.at(index) as string) as number;
  };
  const windowsFrom = ({ set, view }: SampleRef, row: number, { first, length }: ReturnType<typeof spanOf>) =>
    Array.from({ length }, (_, i): SampleRef => {
      const number = first + i;
      const timeRange = { start: number * seconds, end: (number + 1) * seconds };
      return { set, index: row, view, window: { number, timeRange } };
    });
  return {
    count,
    of: (sample) => windowsFrom(sample, firstRowOf(sample), spanOf(sample.set, sample.index)),
  };
}

/** Rounds a duration in windows to a whole number from 1 to `count`. */
function lengthOf(windows: number, count: number): number {
  return Math.min(count, Math.max(1, Math.round(windows)));
}

// Identifies a sample in the CSV file of `thaw predict`. Its name is as in the input, so that the two can be joined. A
// table's paths start at its own folder, so a CSV file in another folder also needs each sample's path from there.

import path from 'node:path';
import { formulaSafePath } from '@thaw/common/text/csv-text.ts';
import { isMountedPath, mountedAddress } from '@thaw/datasets/storage/mounts.ts';
import type { NamedFile } from '../inputs/named-file.ts';
import type { NamedPrediction } from './predictions-csv.ts';
import { pathFrom } from './segments-csv.ts';

/** `folder` is that of the CSV file; null in a bucket or a pipe. */
export function sampleCells(
  samples: readonly NamedFile[],
  folder: string | null,
): (sample: NamedFile) => Pick<NamedPrediction, 'name' | 'path'> {
  const pathOf = (sample: NamedFile): string | null =>
    isMountedPath(sample.file) && !sample.piece ? mountedAddress(sample.file) : folder && pathFrom(folder, sample);
  const hasPaths = samples.some((sample) => {
    const [name, found] = [nameWithoutRange(sample), pathOf(sample)];
    return found !== null && path.resolve(folder ?? '/', name) !== path.resolve(folder ?? '/', found);
  });
  return (sample) => {
    const name = nameWithoutRange(sample);
    const isPath = path.resolve(sample.file).endsWith(path.resolve('/', name));
    return {
      name: isPath ? formulaSafePath(name) : name,
      ...(hasPaths && { path: formulaSafePath(pathOf(sample) ?? '') }),
    };
  };
}

/** A time range has columns of its own. */
export function nameWithoutRange({ name, timeRange }: NamedFile): string {
  if (!timeRange) return name;
  const isOwn = (range: string): boolean => Math.abs(Number.parseFloat(range) - timeRange.start) < 0.001;
  return name.replace(/ [\d.]+-[\d.]*$/, (range) => (isOwn(range) ? '' : range));
}

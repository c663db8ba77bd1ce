// Sizes the scratch space in which a trainer keeps downloaded samples until they are decoded. Pure.

import { type DataManifest, fileNameOf, type SetName, setNames } from './manifest.ts';
import { assumedBytes } from './sample-file.ts';

/** Room for the ordinary files that are being decoded or read ahead. */
const windowBytes = 512 * 2 ** 20;
/** Number of long videos that fit besides: three whose clips are being decoded, and the next one. */
const longFiles = 4;
/** A file occupies whole blocks of the file system. */
const diskBlockBytes = 4096;

type Dataset = Pick<DataManifest, 'sets'>;

/** The most disk space that a trainer's downloads take in its cache folder, in addition to `trainers.cache.disk`. */
export function downloadScratchBytes(manifest: Dataset): number {
  const sizes = fileSizes(manifest);
  return Math.min(
    downloadBudget(sizes),
    sizes.reduce((sum, bytes) => sum + bytes, 0),
  );
}

/** The byte budget of the download scheduler. `sizes` comes from fileSizes(). */
export function downloadBudget(sizes: Float64Array): number {
  return sizes.subarray(-longFiles).reduce((sum, bytes) => sum + bytes, windowBytes);
}

/** The disk space of each distinct file, in ascending order. */
export function fileSizes({ sets }: Dataset, splits: readonly SetName[] = setNames): Float64Array {
  const sizes: number[] = [];
  const videos = new Map<string, number>();
  for (const columns of splits.flatMap((set) => sets[set] ?? [])) {
    for (let row = 0; row < columns.ids.length; row++) {
      const bytes = bytesOnDisk(columns.byteLengths[row] ?? assumedBytes);
      if (columns.timeRanges) videos.set(fileNameOf(columns, row), bytes);
      else sizes.push(bytes);
    }
  }
  return Float64Array.from([...sizes, ...videos.values()]).sort();
}

export function bytesOnDisk(bytes: number): number {
  return Math.ceil(bytes / diskBlockBytes) * diskBlockBytes;
}

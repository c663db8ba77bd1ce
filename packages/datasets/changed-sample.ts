// Checks that the files of a stored manifest still have the content that the manifest lists.

import { existsSync } from 'node:fs';
import { type DataManifest, type SampleColumns, setNames } from '@thaw/common/data/manifest.ts';
import { type SampleFile, sampleFile } from '@thaw/common/data/sample-file.ts';
import { systemClock } from '@thaw/common/system/clock.ts';
import { digestUpTo } from './digests/digest-files.ts';
import type { IndexOptions } from './locate-source.ts';

export interface ChangedSample {
  readonly file: string;
  readonly change: 'is missing' | 'has been modified';
}

/**
 * Returns the first local sample that differs from the manifest; null if none does. A dataset that was too large to
 * hash is compared by file size.
 */
export async function firstChangedSample(
  { manifest, root }: { readonly manifest: DataManifest; readonly root: string },
  { cacheDirectory, keepsDigests }: Pick<IndexOptions, 'cacheDirectory' | 'keepsDigests'>,
): Promise<ChangedSample | null> {
  for (const set of setNames) {
    const columns = manifest.sets[set];
    if (!columns) continue;
    const rows = distinctRows(columns);
    const sampleAt = (i: number): SampleFile => sampleFile(manifest, root, { set, index: rows[i] as number });
    for (let i = 0; i < rows.length; i++) {
      const { file } = sampleAt(i);
      if (!existsSync(file)) return { file, change: 'is missing' };
    }
    const files = { length: rows.length, at: (i: number) => sampleAt(i).file };
    const pieceAt = columns.offsets && ((i: number) => [sampleAt(i).offset ?? 0, sampleAt(i).bytes ?? 0] as const);
    const options = { source: `${root}#${set}`, cacheDirectory, keepsDigests, pieceAt, now: systemClock.wall() };
    const found = await digestUpTo(columns.contents ? Number.POSITIVE_INFINITY : -1, files, options);
    for (let i = 0; i < rows.length; i++) {
      const { file, bytes, content = '' } = sampleAt(i);
      const hasSameContent = 'stamps' in found || found.digests.at(i)?.startsWith(content);
      if (found.bytes[i] !== bytes || !hasSameContent) return { file, change: 'has been modified' };
    }
  }
  return null;
}

/** Returns one row per file if the samples are time ranges, and otherwise all rows. */
function distinctRows({ paths, timeRanges, offsets }: SampleColumns): Uint32Array {
  if (!timeRanges || offsets) return Uint32Array.from({ length: paths.length }, (_, row) => row);
  return Uint32Array.from(new Map(Array.from(paths, (file, row) => [file, row])).values());
}

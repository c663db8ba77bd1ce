// Caches embeddings as a level of the on-disk feature cache, for a process that has no job and receives samples block
// by block. As in a trainer, rows from other processes are trusted once some of them were recomputed here and were
// bitwise identical.

import path from 'node:path';
import { featureFolder } from '@thaw/common/data/feature-files.ts';
import { viewBytes } from '@thaw/common/data/view-bytes.ts';
import { diskRows } from './disk/disk-rows.ts';
import { noFeatureCounts } from './feature-counts.ts';
import type { Level, SampleRef } from './level.ts';
import { diskDefault } from './open-store.ts';

export interface EmbeddingCache {
  /** Whether the cache has a usable embedding for the sample. A null key marks a sample that is never cached. */
  has(key: string | null): boolean;
  /** Reads the sample's embedding; undefined if the entry is corrupt. */
  read(key: string | null): Promise<Float32Array | undefined>;
  /** Caches computed embeddings by sample key, and uses them to verify rows from other processes. */
  keep(vectors: ReadonlyMap<string, Float32Array>): Promise<void>;
}

export function embeddingCache(cacheDirectory: string, level: Level): EmbeddingCache {
  const root = path.join(cacheDirectory, featureFolder);
  const log = { info: () => undefined, warn: () => undefined };
  const keys = new WeakMap<SampleRef, string | null>();
  const refOf = (key: string | null): SampleRef => {
    const ref: SampleRef = { set: 'test', index: 0, view: 0 };
    keys.set(ref, key);
    return ref;
  };
  const disk = diskRows({
    root,
    budgetBytes: diskDefault(root, log),
    keyOf: (ref) => keys.get(ref) ?? null,
    counts: noFeatureCounts(),
    log,
    now: () => new Date(),
  });
  disk.retain([level]);
  return {
    has: (key) => disk.has(level, refOf(key)),
    async read(key) {
      const [row] = await disk.read(level, [refOf(key)]);
      return row && new Float32Array(Uint8Array.from(row).buffer);
    },
    async keep(vectors) {
      const entries = Array.from(vectors, ([key, vector]) => [refOf(key), viewBytes(vector)] as const);
      const unverified = entries.filter(([ref]) => disk.hasUnverified(level, ref));
      const stored = await disk.read(
        level,
        unverified.map(([ref]) => ref),
      );
      const areSame = unverified.flatMap(([, row], i) => (stored[i] ? [Buffer.compare(stored[i], row) === 0] : []));
      if (areSame.includes(false)) disk.disable(level);
      else if (areSame.length > 0) disk.markVerified(level);
      disk.reserveLevels([{ level, refs: entries.map(([ref]) => ref) }]);
      disk.append(level, entries);
    },
  };
}

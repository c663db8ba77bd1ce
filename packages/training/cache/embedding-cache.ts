// Caches embeddings as a level of the on-disk feature cache, for a process that has no job and receives samples block
// by block. As in a trainer, rows from other processes are trusted once some of them were recomputed here and were
// bitwise identical.

import path from 'node:path';
import { viewBytes } from '@thaw/common/data/view-bytes.ts';
import { machineBudget } from '@thaw/common/features/folder-budget.ts';
import { uniqueOrigin } from '@thaw/common/features/pack.ts';
import { packFolder } from '@thaw/common/features/pack-folder.ts';
import { featureFolder } from '@thaw/common/features/pack-store.ts';
import { noFeatureCounts } from './feature-counts.ts';
import type { Level } from './level.ts';
import { PackTier } from './tiers/pack-tier.ts';

export interface EmbeddingCache {
  /** Whether the cache has a usable embedding for the sample. A null key marks a sample that is never cached. */
  has(key: string | null): boolean;
  /** Reads the sample's embedding; undefined if the entry is corrupt. */
  read(key: string | null): Promise<Float32Array | undefined>;
  /** Caches computed embeddings by sample key, and uses them to verify rows from other processes. */
  keep(vectors: ReadonlyMap<string, Float32Array>): Promise<void>;
}

export async function embeddingCache(
  cacheDirectory: string,
  level: Level,
  origin = uniqueOrigin(),
): Promise<EmbeddingCache> {
  const store = packFolder(path.join(cacheDirectory, featureFolder), machineBudget());
  const tier = new PackTier({
    store,
    origin,
    counts: noFeatureCounts(),
    log: { warn: () => undefined },
  });
  await tier.scan(level);
  const index = tier.indexOf(level);
  const keep: EmbeddingCache['keep'] = async (vectors) => {
    const [samples, rows] = [[...vectors.keys()], [...vectors.values()].map(viewBytes)];
    for (const check of index.unverified) {
      const stored = await tier.read(level, samples, check);
      const areSame = rows.flatMap((row, i) => (stored[i] ? [Buffer.compare(stored[i], row) === 0] : []));
      if (areSame.length > 0) index.settle(check, !areSame.includes(false));
    }
    await tier.reserve([{ level, samples }]);
    for (const [sample, vector] of vectors) tier.add(level, sample, viewBytes(vector));
    await tier.flush();
  };
  // A reservation replaces the one before it, so calls take turns.
  let kept = Promise.resolve();
  return {
    has: (key) => key !== null && tier.has(level, key),
    async read(key) {
      const [row] = await tier.read(level, [key ?? '']);
      return row && new Float32Array(Uint8Array.from(row).buffer);
    },
    keep(vectors) {
      kept = kept.then(() => keep(vectors));
      return kept;
    },
  };
}

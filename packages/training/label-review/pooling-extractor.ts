// Makes the extraction pass store the pooled features of a label review. A chunk is pooled right after it is computed, when
// its rows are usually still in memory. Reading a large job's features again would take longer than the review may.

import { groupBy } from '@thaw/common/data/group-by.ts';
import type { FeatureStore } from '../cache/feature-store.ts';
import { type Level, refKey, type SampleRef } from '../cache/level.ts';
import type { PrintWork } from '../duplicates/sample-prints.ts';
import type { ChunkExtractor } from '../pass/extract-chunks.ts';
import type { JobContext } from '../stage/job-context.ts';
import { type PooledFeatures, reviewedView } from './pooled-level.ts';

export interface PoolingWork extends Pick<PrintWork, 'wait'> {
  readonly context: Pick<JobContext, 'job'>;
  readonly store: FeatureStore;
  readonly pooled: Omit<PooledFeatures, 'sourceKey'> | null;
}

const readBytesMax = 32 * 2 ** 20;

/** Returns `extractor` itself if there is nothing to pool, or if the pooled features would take the room of others. */
export async function poolingExtractor(
  extractor: ChunkExtractor,
  chunks: readonly (readonly SampleRef[])[],
  { context, store, pooled, wait }: PoolingWork,
): Promise<ChunkExtractor> {
  if (!pooled?.sourceOf) return extractor;
  const { level, sourceOf, pool } = pooled;
  const viewOf = reviewedView(context.job);
  const isReviewed = ({ set, ...ref }: SampleRef): boolean =>
    set !== 'retention' && refKey({ set, ...ref }) === refKey(viewOf({ set, index: ref.index }));
  const reviewed = chunks.map((refs) => refs.filter(isReviewed));
  await wait(store.discoverTrusted(level), 'cache');
  if (!(await wait(store.reserveSpare({ level, refs: reviewed.flat() }), 'cache'))) return extractor;
  const unpooled = (chunk: number): SampleRef[] =>
    reviewed[chunk]?.filter((ref) => store.isSharable(level, ref) && store.tierOf(sourceOf(ref), ref) !== null) ?? [];

  const poolRows = async (source: Level, refs: SampleRef[]): Promise<void> => {
    while (refs.length > 0) {
      const batch = refs.splice(0, Math.ceil(readBytesMax / source.rowBytes));
      for (const [i, row] of (await wait(store.read(source, batch), 'cache')).entries()) {
        if (!row || row === 'bad') continue;
        const vector = pool(row);
        if (vector) store.write(level, [[batch[i] as SampleRef, vector]]);
      }
    }
  };

  return {
    ...extractor,
    missingRows: extractor.missingRows.map((rows, chunk) => rows || unpooled(chunk).length),
    async extract(chunk, upcoming) {
      await extractor.extract(chunk, upcoming);
      for (const [source, refs] of groupBy(unpooled(chunk), sourceOf)) await poolRows(source, refs);
    },
  };
}

// Fills the feature cache ahead of its use: with the chunks of the job's extraction pass, and then with the rows that
// this trainer reads. Nothing depends on the pass, because a fill computes whatever the cache still lacks.

import { chunkCount } from '@thaw/common/features/chunk-count.ts';
import { discoverRows } from './discover-rows.ts';
import type { FeatureSourceOptions } from './feature-options.ts';
import type { Purpose } from './feature-store.ts';
import { followingMax } from './input-level.ts';
import type { Demand, Level, SampleRef } from './level.ts';
import { costsOf } from './level-costs.ts';
import type { ReadAhead } from './read-ahead.ts';
import { fitOf } from './store-fit.ts';

/** See Purpose. `joining` is like `training`, but waits for no rows: they are cached as the steps read them. */
export type FillPurpose = 'reading' | 'training' | 'joining';

/** `inputs` are other rows that are cached as far as room is left. */
export interface CacheFiller {
  /** Computes and caches the missing rows of `refs`, as a progress phase of its own. The first ones have priority. */
  fill(refs: readonly SampleRef[], purpose?: FillPurpose, inputs?: readonly Demand[]): Promise<void>;
  /** Reserves the shared store for all samples of the extraction pass. The first ones have priority. */
  beginSharing(refs: readonly SampleRef[], inputs?: readonly Demand[]): Promise<void>;
  /** The number of samples that share() would store a row of. */
  countUnshared(refs: readonly SampleRef[]): number;
  /** Adds the rows of `refs` to the shared store, which has them after its next flush. `upcoming` follow. */
  share(refs: readonly SampleRef[], upcoming: readonly SampleRef[]): Promise<void>;
}

/** Rows of this size are read as fast one by one as in bulk. Smaller ones are copied in bulk, which saves most requests. */
const streamedRowBytesMin = 256 * 1024;
/** Looking for the rows of other processes takes at most this fraction of the time. */
const discoveryShareMax = 0.02;
const discoveryPauseMillisecondsMax = 60_000;

/** `target` is the level that the stage reads: its boundary, the decoded samples or their compact copies. */
export function cacheFiller(
  target: Level,
  queue: ReadAhead,
  options: FeatureSourceOptions,
  discover = (refs: readonly SampleRef[]) => discoverRows(refs, options),
): CacheFiller {
  const { routes, inputLevel, store, board, blockSize, wait, reserve = store.reserve.bind(store) } = options;
  const laterLevels = [...(routes.at(-1)?.passes ?? []), ...(inputLevel && inputLevel !== target ? [inputLevel] : [])];
  const isMissing = (ref: SampleRef): boolean => store.tierOf(target, ref) === null;
  let [nextDiscovery, hasReportedFull] = [0, false];

  const reserveFor = (refs: readonly SampleRef[], purpose: Purpose, inputs: readonly Demand[] = []): Promise<void> =>
    wait(reserve([{ level: target, refs }], [...laterLevels.map((level) => ({ level, refs })), ...inputs], purpose));

  /** Another trainer or job may be computing the same rows. */
  const discoverAgain = async (refs: readonly SampleRef[]): Promise<void> => {
    const [started, { verified }] = [performance.now(), options.counts];
    if (started < nextDiscovery) return;
    await discover(refs);
    if (options.counts.verified === verified)
      nextDiscovery =
        performance.now() + Math.min(discoveryPauseMillisecondsMax, (performance.now() - started) / discoveryShareMax);
  };

  const sharedLevels = [target, ...(routes.at(-1)?.passes ?? [])];
  /** The refs that the shared store lacks at this stage's level or a later one, and that meet a condition there. */
  const unshared = (refs: readonly SampleRef[], condition = (_level: Level, _ref: SampleRef) => true): SampleRef[] =>
    refs.filter((ref) => sharedLevels.some((level) => store.isSharable(level, ref) && condition(level, ref)));
  const isUncached = (level: Level, ref: SampleRef): boolean => store.tierOf(level, ref) === null;

  const computeMissing = async (refs: readonly SampleRef[]): Promise<void> => {
    // In the manifest's order, the views and clips of a file are adjacent, so the file is downloaded once.
    const missing = store
      .storable(target, refs)
      .sort((a, b) => Number(a.set > b.set) - Number(a.set < b.set) || a.index - b.index);
    if (missing.length > 0) board.enter('features', missing.length);
    const size = blockSize * Math.ceil(missing.length / blockSize / chunkCount(missing.length, blockSize));
    for (let start = 0; start < missing.length; start += size) {
      const [chunk, upcoming] = [
        missing.slice(start, start + size),
        missing.slice(start + size, start + size + followingMax),
      ];
      if (start > 0) await discoverAgain(chunk);
      await queue.cache(chunk.filter(isMissing), upcoming.filter(isMissing));
      await wait(store.flush());
    }
  };

  return {
    async fill(refs, purpose = 'reading', inputs) {
      if (refs.some(isMissing)) await discover(refs);
      if (purpose === 'reading' && !refs.some(isMissing)) return;
      await reserveFor(refs, purpose === 'reading' ? purpose : 'training', inputs);
      const isSmall = target.rowBytes < streamedRowBytesMin;
      // Compact copies are prefetched to the local disk, so that training continues while the store is down.
      const isInBackground = target.isCopy ? purpose !== 'reading' : isSmall && purpose === 'joining';
      if (isInBackground) store.copyInBackground(target, store.promotable(target, refs));
      if (purpose === 'joining') return;
      if (isSmall && !target.isCopy) {
        board.enter('loading');
        board.spendOn('features');
        await copyRows(target, store.promotable(target, refs), options);
        await wait(store.flush());
      }
      await computeMissing(refs);
      if (hasReportedFull || !refs.some(isMissing)) return;
      hasReportedFull = true;
      options.onFull?.({ ...fitOf(store, target, refs), what: options.level ? 'features' : target.name });
    },
    async beginSharing(refs, inputs) {
      await discover(refs);
      return reserveFor(refs, 'sharing', inputs);
    },
    countUnshared: (refs) => unshared(refs).length,
    async share(refs, upcoming) {
      await discoverAgain(refs);
      for (const level of sharedLevels) {
        await copyRows(
          level,
          refs.filter((ref) => store.isSharable(level, ref) && !isUncached(level, ref)),
          options,
        );
      }
      await queue.cache(unshared(refs), unshared(upcoming, isUncached));
    },
  };
}

/** The filler of a source that caches nothing. */
export const noFiller: CacheFiller = {
  fill: async () => {},
  beginSharing: async () => {},
  countUnshared: () => 0,
  share: async () => {},
};

/** Copies cached rows to every tier that has admitted them. The next batch is read while one is written. */
async function copyRows(level: Level, refs: readonly SampleRef[], options: FeatureSourceOptions): Promise<void> {
  const { store, counts, board, wait } = options;
  if (refs.length === 0) return;
  const started = performance.now();
  const left = [...refs];
  const copy = async (): Promise<void> => {
    while (left.length > 0) {
      await wait(store.copySome(level, left));
      board.tick(0);
      await options.checkCanceled();
    }
  };
  await Promise.all([copy(), copy()]);
  if (options.level) costsOf(counts.costs, level).readSeconds += (performance.now() - started) / 1000;
}

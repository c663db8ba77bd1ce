// Computes rows block by block, while the next blocks load. A row is computed from the deepest cached boundary before
// it, or else from its sample. Blocks always have the engine's fixed size; short ones are zero-padded.

import { invariant } from '@thaw/common/errors/thaw-error.ts';
import { blockFeed, type PlannedBlock } from './block-feed.ts';
import { packBlocks } from './block-positions.ts';
import { blockRunner } from './block-runner.ts';
import type { FeatureSourceOptions, Route } from './feature-options.ts';
import { type Entry, refKey, type SampleRef } from './level.ts';
import { addTiming, costsOf } from './level-costs.ts';

type Keep = (entries: readonly Entry[]) => void;

/** Both methods start to load `upcoming`, the samples of the next calls. */
export interface BlockPipeline {
  /** Computes exactly `refs`, and passes each block's rows to `keep`. */
  compute(refs: readonly SampleRef[], upcoming: readonly SampleRef[], keep: Keep): Promise<void>;
  /** Computes `refs` into the store. Upcoming samples fill the unused positions of their blocks. */
  cache(refs: readonly SampleRef[], upcoming: readonly SampleRef[]): Promise<void>;
}

export function blockPipeline(options: FeatureSourceOptions): BlockPipeline {
  const { level, store, counts, board, blockSize, blocksAhead, wait } = options;
  const feed = blockFeed(options);

  /** Runs the first `count` blocks. Without `keep`, it only loads them, which caches their decoded samples. */
  const run = async (blocks: readonly PlannedBlock[], count: number, keep: Keep | null): Promise<void> => {
    const lost: SampleRef[] = [];
    const runner = keep && blockRunner(options, keep);
    if (blocksAhead && count === 0) feed.prefetch(blocks, 0);
    try {
      for (const [index, { route, refs }] of blocks.slice(0, count).entries()) {
        const started = performance.now();
        const loaded = await feed.take(blocks, index, runner?.synchronize);
        lost.push(...loaded.lost);
        if (!runner) board.tick(refs.length);
        else if (loaded.refs.length > 0) runner.run(route, loaded);
        if (index === count - 1) runner?.flush();
        const timing = level && costsOf(counts.costs, level)[route.from ? 'fromCached' : 'fromInput'];
        if (timing) addTiming(timing, (performance.now() - started) / 1000, refs.length);
        await wait(store.throttle());
        await options.checkCanceled();
      }
    } finally {
      runner?.flush();
    }
    const again = planBlocks(lost, options);
    if (again.length > 0) await run(again, again.length, keep);
  };

  const keepInStore: Keep | null =
    level &&
    ((entries) => {
      store.write(level, entries);
      costsOf(counts.costs, level).filled += entries.length;
    });

  return {
    compute(refs, upcoming, keep) {
      const blocks = planBlocks(refs, options);
      const following = planBlocks(upcoming, options).filter(({ route }) => blocksAhead || !route.from);
      return run([...blocks, ...following], blocks.length, keep);
    },
    cache(refs, upcoming) {
      const due = new Set(refs.map(refKey));
      const unplanned = new Map([...refs, ...upcoming].map((ref) => [refKey(ref), ref]));
      const loading = feed.loading().filter((block) => block.refs.some((ref) => unplanned.has(refKey(ref))));
      for (const ref of loading.flatMap((block) => block.refs)) unplanned.delete(refKey(ref));
      const blocks = [...loading, ...planBlocks([...unplanned.values()], options)];
      const count = 1 + blocks.findLastIndex((block) => block.refs.some((ref) => due.has(refKey(ref))));
      // A short last block is not loaded yet, because the next call may have more samples for it.
      const isLastOpen = blocks.length > Math.max(count, loading.length) && blocks.at(-1)?.refs.length !== blockSize;
      return run(isLastOpen ? blocks.slice(0, -1) : blocks, count, keepInStore);
    },
  };
}

/** Plans the blocks of each sample's best route, in the order of routes and samples. */
function planBlocks(refs: readonly SampleRef[], options: FeatureSourceOptions): PlannedBlock[] {
  const { level, routes, store } = options;
  const groups = new Map<Route, SampleRef[]>(routes.map((route) => [route, []]));
  for (const ref of refs) {
    // A row that is cached already is computed for the sake of later stages, all of whose levels the last route passes.
    const isForLater = level !== null && store.tierOf(level, ref) !== null;
    const route = routes.find(({ from }) => from === null || (!isForLater && store.tierOf(from, ref) !== null));
    invariant(route !== undefined, 'the last route to the features starts from the samples');
    groups.get(route)?.push(ref);
  }
  return [...groups].flatMap(([route, group]) => packBlocks(group, options).map((block) => ({ route, refs: block })));
}

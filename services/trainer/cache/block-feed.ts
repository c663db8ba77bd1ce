// Supplies the inputs of planned blocks, and loads the next ones meanwhile. On a CPU, loading competes with computing, so
// only one block of samples is prefetched. On a GPU, `blocksAhead` blocks of samples or cached rows load concurrently.

import { setImmediate as turn } from 'node:timers/promises';
import { prefetchCapacity } from '@thaw/common/modalities/loader-layout.ts';
import type { FeatureSourceOptions, Route } from './feature-options.ts';
import { followingMax, type InputBlock } from './input-level.ts';
import { type Level, type Row, refKey, type SampleRef } from './level.ts';

export interface PlannedBlock {
  /** The route that computes the block. */
  readonly route: Route;
  readonly refs: readonly SampleRef[];
}

export interface LoadedBlock extends InputBlock {
  /** The samples in `input`. */
  readonly refs: readonly SampleRef[];
  /** Samples whose cached rows were corrupt and have been dropped. */
  readonly lost: readonly SampleRef[];
}

export interface BlockFeed {
  /**
   * Returns the input of `plan[index]`, and prefetches the blocks after it. On a GPU, `beforeWait` is called if that
   * input is not loaded yet.
   */
  take(queue: readonly PlannedBlock[], index: number, beforeWait?: () => void): Promise<LoadedBlock>;
  /** Prefetches the blocks from `plan[index]` on, and discards all other prefetched blocks. */
  prefetch(queue: readonly PlannedBlock[], index: number): void;
  /** The blocks that are being prefetched, in order. */
  loading(): readonly PlannedBlock[];
}

type FeedOptions = Pick<FeatureSourceOptions, 'loadBlock' | 'store' | 'blockSize' | 'blocksAhead' | 'wait'>;

export function blockFeed(options: FeedOptions): BlockFeed {
  const { blocksAhead, blockSize, wait } = options;
  let planned: readonly PlannedBlock[] = [];
  let prefetched = new Map<string, Promise<LoadedBlock>>();
  const keyOf = ({ route, refs }: PlannedBlock): string => `${route.from?.key}:${refs.map(refKey).join()}`;
  const load = async (queue: readonly PlannedBlock[], index: number): Promise<LoadedBlock> => {
    const { route, refs } = queue[index] as PlannedBlock;
    if (route.from) return readCachedBlock(route.from, refs, options);
    return { ...(await options.loadBlock(refs, samplesAfter(queue, index, blockSize))), refs, lost: [] };
  };
  const prefetch: BlockFeed['prefetch'] = (queue, index) => {
    const next = queue.slice(index, index + (blocksAhead ?? 1));
    // `blocksAhead` allows for the size of samples, but cached rows can be larger.
    const rowBytes = Math.max(1, ...next.map(({ route }) => route.from?.rowBytes ?? 0));
    planned = next.slice(0, prefetchCapacity(blockSize * rowBytes));
    const keys = planned.map(keyOf);
    prefetched = new Map(keys.map((key, i) => [key, prefetched.get(key) ?? load(queue, index + i)]));
    // take() surfaces the error; a discarded block must not reject unhandled.
    for (const block of prefetched.values()) block.catch(() => {});
  };
  return {
    prefetch,
    loading: () => planned,
    async take(queue, index, beforeWait) {
      const block = queue[index] as PlannedBlock;
      const loading = prefetched.get(keyOf(block)) ?? load(queue, index);
      if (blocksAhead) {
        prefetch(queue, index + 1);
        if (!(await Promise.race([loading, turn()]))) beforeWait?.();
      } else if (block.route.from) return wait(loading);
      const loaded = await wait(loading, block.route.from ? 'cache' : 'samples');
      if (!blocksAhead) prefetch(queue, index + 1);
      // Computing blocks this thread, so yield to the event loop first to let the prefetch start.
      await turn();
      return loaded;
    },
  };
}

/** The samples that are decoded after `plan[index]`. */
function samplesAfter(queue: readonly PlannedBlock[], index: number, blockSize: number): SampleRef[] {
  const blocks = queue.slice(index + 1, index + 1 + Math.ceil(followingMax / blockSize));
  return blocks.flatMap(({ route, refs }) => (route.from ? [] : refs));
}

async function readCachedBlock(
  from: Level,
  refs: readonly SampleRef[],
  { store, blockSize }: FeedOptions,
): Promise<LoadedBlock> {
  const read = await store.read(from, refs);
  const rows = read.filter((row): row is Row => row !== undefined);
  const input = new Uint8Array(blockSize * from.rowBytes);
  for (const [position, row] of rows.entries()) if (row !== 'bad') input.set(row, position * from.rowBytes);
  return {
    input,
    present: rows.map((row) => row !== 'bad'),
    refs: refs.filter((_, i) => read[i] !== undefined),
    lost: refs.filter((_, i) => read[i] === undefined),
  };
}

// Chooses the blocks of a cache fill one at a time, because another process may need the same rows concurrently: for
// example, the trainer that took over a killed trainer's shards, and the replacement that is preparing for them.
// Processes with the same cache folder share that work. Each skips rows that the other has stored or claimed, and waits
// for claimed rows only when nothing else is left.

import { setTimeout as delay } from 'node:timers/promises';
import { discoverRows } from './disk/discover-rows.ts';
import type { FeatureSourceOptions } from './feature-options.ts';
import { followingMax } from './input-level.ts';
import type { Level, SampleRef } from './level.ts';

export interface FillRequest {
  readonly level: Level;
  readonly refs: readonly SampleRef[];
  /** Extra samples for the unused positions of the last block. */
  readonly spare: readonly SampleRef[];
}

export interface BlockToFill {
  readonly block: readonly SampleRef[];
  /** The next block, then samples that may come after it. */
  readonly following: readonly SampleRef[];
}

/**
 * A claim lasts this many times the duration of the previous block, and is renewed before it expires. This bounds how
 * long a hung process can keep others waiting.
 */
const claimBlocks = 4;
const claimSecondsMin = 5;
/** Duration of a claim before any block has been timed. */
const firstClaimSeconds = 30;
const pollMilliseconds = 20;

/** Yields blocks until each of `refs` is cached or has been yielded. Store each block before requesting the next. */
export async function* blocksToFill(toFill: FillRequest, options: FeatureSourceOptions): AsyncGenerator<BlockToFill> {
  const { level } = toFill;
  const { store, board, checkCanceled } = options;
  const pending = rowsLeft(toFill, options);
  // Only rows that will be written to disk are claimed, since other processes cannot read the rest.
  const claim = (refs: readonly SampleRef[], seconds = 0): void =>
    store.claims?.claim(level, store.disk?.roomFor(level) ? refs : [], seconds);
  let claimSeconds = firstClaimSeconds;
  try {
    let block = await pending.take();
    while (block.length > 0 || pending.areClaimed()) {
      if (block.length === 0) {
        claim([]);
        await delay(pollMilliseconds);
        board.tick(0);
        await checkCanceled();
        block = await pending.take();
        continue;
      }
      // The next block is read while this one is computed, so both are claimed.
      const next = await pending.take();
      claim([...block, ...next], claimSeconds);
      const started = performance.now();
      yield { block, following: [...next, ...pending.untouched(followingMax - next.length)] };
      claimSeconds = Math.max(claimSecondsMin, (claimBlocks * (performance.now() - started)) / 1000);
      block = next;
    }
  } finally {
    claim([]);
  }
  yield* blocksToRecompute(level, pending.unproven, options);
}

/** Tracks the rows of a fill that are not yet assigned to a block. */
function rowsLeft({ level, refs, spare }: FillRequest, { store, blockSize, board }: FeatureSourceOptions) {
  const unverified: SampleRef[] = [];
  const spareLeft = [...spare];
  let claimed: SampleRef[] = [];
  let next = 0;
  const addToTotal = (rows: number): void => board.set({ total: board.get('total') + rows });
  const isCached = (ref: SampleRef): boolean => store.tierOf(level, ref) !== null;
  const isUnverified = (ref: SampleRef): boolean => store.disk?.hasUnverified(level, ref) === true;

  const take = async (): Promise<SampleRef[]> => {
    if (next === refs.length && claimed.length === 0) return [];
    // A process stores rows before it gives up their claim, so claims are read first.
    const isClaimed = (!store.disk?.isDisabled(level) && store.claims?.ofOthers(level)) || (() => false);
    await store.disk?.rescan(level);
    const block: SampleRef[] = [];
    const previouslyClaimed = claimed;
    claimed = [];
    while (block.length < blockSize && (previouslyClaimed.length > 0 || next < refs.length)) {
      const ref = previouslyClaimed.shift() ?? (refs[next++] as SampleRef);
      if (isCached(ref)) addToTotal(-1);
      else (isUnverified(ref) ? unverified : isClaimed(ref) ? claimed : block).push(ref);
    }
    claimed.push(...previouslyClaimed);
    if (block.length === 0 || block.length === blockSize) return block;
    // Verifying rows costs an extra block, whereas recomputing them in unused positions is free.
    if (block.length + unverified.length <= blockSize) block.push(...unverified.splice(0));
    const free = spareLeft.splice(0).filter((ref) => !isCached(ref) && !isUnverified(ref) && !isClaimed(ref));
    const added = free.slice(0, blockSize - block.length);
    addToTotal(added.length);
    return [...block, ...added];
  };
  return {
    take,
    /** Rows that other processes stored during the fill. They must be verified before use. */
    unproven: unverified,
    areClaimed: (): boolean => claimed.length > 0,
    /** The next `count` samples that take() has not examined yet. */
    untouched: (count: number): readonly SampleRef[] => refs.slice(next, next + count),
  };
}

/** Verifies rows that other processes stored during the fill, and yields those that must be recomputed. */
async function* blocksToRecompute(
  level: Level,
  unverified: readonly SampleRef[],
  options: FeatureSourceOptions,
): AsyncGenerator<BlockToFill> {
  if (unverified.length === 0) return;
  const { store, board, blockSize } = options;
  await discoverRows(unverified, options);
  const stillMissing = unverified.filter((ref) => store.tierOf(level, ref) === null);
  board.set({ total: board.get('total') - unverified.length + stillMissing.length });
  for (let start = 0; start < stillMissing.length; start += blockSize) {
    const end = start + blockSize;
    yield { block: stillMissing.slice(start, end), following: stillMissing.slice(end, end + followingMax) };
  }
}

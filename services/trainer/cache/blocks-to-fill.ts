// Chooses the blocks of a fill one at a time, because another process may want the same rows meanwhile: the trainer that
// has taken over the shards of a killed one, and the new one that prepares for them. With one cache folder they share
// that work. Each leaves out what the other has stored or claimed, and waits for claimed rows when no others are left.

import { setTimeout as delay } from 'node:timers/promises';
import { findRowsOfOthers } from './disk/rows-of-others.ts';
import type { FeatureSourceOptions } from './feature-options.ts';
import { followingMax } from './input-level.ts';
import type { Level, SampleRef } from './level.ts';

export interface ToFill {
  readonly level: Level;
  readonly refs: readonly SampleRef[];
  /** Samples for the places that are free in the last block. */
  readonly spare: readonly SampleRef[];
}

export interface BlockToFill {
  readonly block: readonly SampleRef[];
  /** The next block, then samples that may come after it. */
  readonly following: readonly SampleRef[];
}

/**
 * A claim holds for so many times the time of the block before, within which it is renewed. That is how long a process
 * that hangs can keep others waiting.
 */
const claimBlocks = 4;
const claimSecondsMin = 5;
/** How long a claim holds before any block was timed. */
const firstClaimSeconds = 30;
const lookMilliseconds = 20;

/** Yields blocks until each of `refs` is held or was yielded. A block has to be stored before the next is asked for. */
export async function* blocksToFill(toFill: ToFill, options: FeatureSourceOptions): AsyncGenerator<BlockToFill> {
  const { level } = toFill;
  const { store, board, checkpoint } = options;
  const left = rowsLeft(toFill, options);
  // Rows that will not lie on disk are of no use to anybody who waits for them.
  const claim = (refs: readonly SampleRef[], seconds = 0): void =>
    store.claims?.claim(level, store.disk?.roomFor(level) ? refs : [], seconds);
  let claimSeconds = firstClaimSeconds;
  try {
    let block = await left.take();
    while (block.length > 0 || left.areClaimed()) {
      if (block.length === 0) {
        claim([]);
        await delay(lookMilliseconds);
        board.tick(0);
        await checkpoint();
        block = await left.take();
        continue;
      }
      // The next block is read while this one is computed, so both are claimed.
      const next = await left.take();
      claim([...block, ...next], claimSeconds);
      const started = performance.now();
      yield { block, following: [...next, ...left.untouched(followingMax - next.length)] };
      claimSeconds = Math.max(claimSecondsMin, (claimBlocks * (performance.now() - started)) / 1000);
      block = next;
    }
  } finally {
    claim([]);
  }
  yield* refusedBlocks(level, left.unproven, options);
}

/** The rows of a fill that were not chosen yet. */
function rowsLeft({ level, refs, spare }: ToFill, { store, blockSize, board }: FeatureSourceOptions) {
  const unproven: SampleRef[] = [];
  const spareLeft = [...spare];
  let claimed: SampleRef[] = [];
  let next = 0;
  const addToTotal = (rows: number): void => board.set({ total: board.get('total') + rows });
  const isHeld = (ref: SampleRef): boolean => store.tierOf(level, ref) !== null;
  const isUnproven = (ref: SampleRef): boolean => store.disk?.hasUnproven(level, ref) === true;

  const take = async (): Promise<SampleRef[]> => {
    if (next === refs.length && claimed.length === 0) return [];
    // A process stores rows before it gives up their claim, so claims are read first.
    const isClaimed = (!store.disk?.isLeft(level) && store.claims?.ofOthers(level)) || (() => false);
    await store.disk?.lookAgain(level);
    const block: SampleRef[] = [];
    const before = claimed;
    claimed = [];
    while (block.length < blockSize && (before.length > 0 || next < refs.length)) {
      const ref = before.shift() ?? (refs[next++] as SampleRef);
      if (isHeld(ref)) addToTotal(-1);
      else (isUnproven(ref) ? unproven : isClaimed(ref) ? claimed : block).push(ref);
    }
    claimed.push(...before);
    if (block.length === 0 || block.length === blockSize) return block;
    // Proving rows takes a block of its own, and computing them in free places takes nothing.
    if (block.length + unproven.length <= blockSize) block.push(...unproven.splice(0));
    const free = spareLeft.splice(0).filter((ref) => !isHeld(ref) && !isUnproven(ref) && !isClaimed(ref));
    const added = free.slice(0, blockSize - block.length);
    addToTotal(added.length);
    return [...block, ...added];
  };
  return {
    take,
    /** Rows that others have stored meanwhile, and that may not be used before they are proved. */
    unproven,
    areClaimed: (): boolean => claimed.length > 0,
    untouched: (count: number): readonly SampleRef[] => refs.slice(next, next + count),
  };
}

/** Proves rows that others have stored meanwhile, and yields those that have to be computed here after all. */
async function* refusedBlocks(
  level: Level,
  unproven: readonly SampleRef[],
  options: FeatureSourceOptions,
): AsyncGenerator<BlockToFill> {
  if (unproven.length === 0) return;
  const { store, board, blockSize } = options;
  await findRowsOfOthers(unproven, options);
  const refused = unproven.filter((ref) => store.tierOf(level, ref) === null);
  board.set({ total: board.get('total') - unproven.length + refused.length });
  for (let start = 0; start < refused.length; start += blockSize) {
    const end = start + blockSize;
    yield { block: refused.slice(start, end), following: refused.slice(end, end + followingMax) };
  }
}

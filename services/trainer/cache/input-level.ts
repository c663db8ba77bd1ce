// Caches decoded and augmented samples as an extra level before all boundaries. A stage starts from this level if its
// frozen prefix is empty or was trained earlier. Samples are stored as bytes, which for images is a quarter of their
// size as floats.

import type { FeatureCounts } from './feature-counts.ts';
import type { FeatureStore } from './feature-store.ts';
import type { Level, SampleRef } from './level.ts';

/** The level's name in metrics and logs. */
export const inputLevelName = 'pixels';

/** A block of samples in the model's input layout. `present[row]` is false for a bad sample. */
export interface InputBlock {
  /** The samples' rows, [blockSize, rowBytes]. */
  readonly input: Uint8Array;
  readonly present: readonly boolean[];
}

/** Reads a block of samples. `following` lists the upcoming samples in order, so remote files can be prefetched. */
export type LoadBlock = (refs: readonly SampleRef[], following?: readonly SampleRef[]) => Promise<InputBlock>;

/** Maximum useful length of `following`. */
export const followingMax = 512;

export interface InputLevelOptions {
  readonly level: Level;
  readonly store: FeatureStore;
  readonly counts: FeatureCounts;
  readonly blockSize: number;
  /** Reads samples that are not cached. */
  readonly loadBlock: LoadBlock;
}

/** Wraps a LoadBlock with a read-through cache. */
export function cachedInput({ level, store, counts, blockSize, loadBlock }: InputLevelOptions): LoadBlock {
  return async (refs, following = []) => {
    const cached = await store.read(level, refs);
    const absent = refs.filter((_, row) => cached[row] === undefined);
    counts.inputHits += refs.length - absent.length;
    if (absent.length === 0) return blockOf(cached);
    const read = await loadBlock(
      absent,
      following.filter((ref) => store.tierOf(level, ref) === null),
    );
    counts.decoded += absent.length;
    const { rowBytes } = level;
    const rows = absent.map((_, i) =>
      read.present[i] ? read.input.subarray(i * rowBytes, (i + 1) * rowBytes) : ('bad' as const),
    );
    store.write(
      level,
      absent.map((ref, i) => [ref, rows[i] as (typeof rows)[number]]),
    );
    if (absent.length === refs.length) return read;
    const fresh = rows.values();
    return blockOf(cached.map((row) => row ?? fresh.next().value));
  };

  function blockOf(cached: readonly (Uint8Array | 'bad' | undefined)[]): InputBlock {
    const input = new Uint8Array(blockSize * level.rowBytes);
    const present = cached.map((row, position) => {
      if (row === undefined || row === 'bad') return false;
      input.set(row, position * level.rowBytes);
      return true;
    });
    return { input, present };
  }
}

// Caches decoded and augmented samples as an extra level before all boundaries. A stage starts from this level if its
// frozen prefix is empty or was trained earlier. Samples are stored as bytes, which for images is a quarter of their
// size as floats.

import { freeBytes } from '@thaw/common/system/free-bytes.ts';
import type { FeatureCounts } from './feature-counts.ts';
import type { FeatureStore } from './feature-store.ts';
import type { Entry, Level, Row, SampleRef } from './level.ts';

/** The level's name in metrics and logs. */
export const inputLevelName = 'pixels';

/** A block of samples in the model's input layout. `present[row]` is false for a bad sample. */
export interface InputBlock {
  /** The samples' rows, [blockSize, rowBytes]. */
  readonly input: Uint8Array;
  readonly present: readonly boolean[];
}

/**
 * Reads a block of samples. `following` lists the upcoming samples in order, so remote files can be prefetched. Calls may
 * overlap. The caller owns the block's buffer. A row that has an entry in `copies` is read from that compact copy.
 */
export type LoadBlock = (
  refs: readonly SampleRef[],
  following?: readonly SampleRef[],
  copies?: readonly (Row | undefined)[],
) => Promise<InputBlock>;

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

export interface CachedInput {
  readonly loadBlock: LoadBlock;
  /** Reads the rows of a block without joining them. The caller must not change them. */
  loadRows(refs: readonly SampleRef[], following: readonly SampleRef[]): Promise<readonly Row[]>;
  /**
   * Ends the use of a row of loadRows(). A decoded block is freed with its last row, because V8 stops the thread for a
   * full garbage collection after every 64 MB of buffers.
   */
  releaseRow(row: Row): void;
  /** Whether loading a sample would read its file. */
  needsFile(ref: SampleRef): boolean;
}

/** Wraps a LoadBlock with a read-through cache. */
export function cachedInput({ level, store, counts, blockSize, loadBlock }: InputLevelOptions): CachedInput {
  const { rowBytes } = level;
  const isAbsent = (ref: SampleRef): boolean => store.tierOf(level, ref) === null;
  const decode = async (refs: readonly SampleRef[], following: readonly SampleRef[]) => {
    if (refs.length === 0) return { block: null, entries: [] };
    const block = await loadBlock(refs, following.filter(isAbsent));
    counts.decoded += refs.length;
    const entries = rowsOfBlock(block, rowBytes).map((row, i): Entry => [refs[i] as SampleRef, row]);
    store.write(level, entries);
    await store.throttle();
    return { block, entries };
  };
  /** `whole` is the decoded block, if none of its rows was cached. */
  const load = async (refs: readonly SampleRef[], following: readonly SampleRef[]) => {
    // Decoding must not wait for the disk, because the caller may block this thread before the rows arrive.
    const [cached, { block, entries }] = await Promise.all([
      store.read(level, refs),
      decode(refs.filter(isAbsent), following),
    ]);
    if (block && entries.length === refs.length) return { whole: block, rows: entries.map(([, row]) => row) };
    const decoded = new Map(entries);
    const corrupt = refs.filter((ref, row) => cached[row] === undefined && !decoded.has(ref));
    for (const [ref, row] of (await decode(corrupt, following)).entries) decoded.set(ref, row);
    counts.inputHits += refs.length - entries.length - corrupt.length;
    return { whole: null, rows: refs.map((ref, row) => decoded.get(ref) ?? cached[row] ?? 'bad') };
  };
  return {
    async loadBlock(refs, following = []) {
      const { whole, rows } = await load(refs, following);
      return whole ?? blockOf(rows);
    },
    loadRows: async (refs, following) => (await load(refs, following)).rows,
    releaseRow,
    needsFile: isAbsent,
  };

  function blockOf(cached: readonly Row[]): InputBlock {
    const input = new Uint8Array(blockSize * level.rowBytes);
    const present = cached.map((row, position) => {
      if (row === 'bad') return false;
      input.set(row, position * level.rowBytes);
      return true;
    });
    return { input, present };
  }
}

/** The rows of each decoded block that have not been released. */
const rowsInUse = new WeakMap<ArrayBufferLike, Set<Row>>();

/** Returns views of a block's rows. The block is freed once all of them have been released. */
export function rowsOfBlock({ input, present }: InputBlock, rowBytes: number): Row[] {
  const rows = present.map((isRead, i) => (isRead ? input.subarray(i * rowBytes, (i + 1) * rowBytes) : 'bad'));
  rowsInUse.set(input.buffer, new Set(rows.filter((row) => row !== 'bad')));
  return rows;
}

export function releaseRow(row: Row): void {
  if (row === 'bad') return;
  const inUse = rowsInUse.get(row.buffer);
  if (inUse?.delete(row) && inUse.size === 0) freeBytes(row as Uint8Array<ArrayBuffer>);
}

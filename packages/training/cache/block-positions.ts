// Gives each sample a fixed position in the blocks that frozen layers run on. A GPU kernel may sum different rows of a
// batch in different orders, so a sample's features can depend on its position. They do not depend on the other samples,
// which the probe checks. A sample therefore has bitwise identical features in any block, on any trainer.

import { viewBytes } from '@thaw/common/data/view-bytes.ts';
import type { EngineClass } from '@thaw/engine/engine.ts';
import type { SampleRef } from './level.ts';
import { type SampleKeyInputs, sampleKeys } from './sample-key.ts';

export interface BlockLayout<Sample = SampleRef> {
  readonly blockSize: number;
  /** A sample's fixed position in a block; absent if any position gives the same features. */
  readonly positionOf?: ((ref: Sample) => number) | undefined;
}

/** Maximum number of blocks being filled at once. A higher limit leaves fewer gaps, but reorders samples more. */
export const openBlocksMax = 32;

/** Whether an engine needs fixed positions. On a CPU the probe checks that the position does not matter. */
export function hasFixedPositions({ device }: Pick<EngineClass, 'device'>): boolean {
  return device === 'GPU';
}

/**
 * Samples with equal cache keys get equal positions, so duplicates and other jobs agree about every cached row. Where a
 * cache key contains a modification time, the id replaces it: copying a dataset must not change the result.
 */
export function samplePositions(samples: SampleKeyInputs, blockSize: number): (ref: SampleRef) => number {
  const keyOf = sampleKeys(samples, ({ ids, contents, stamps }, row) => (contents && !stamps ? contents : ids).at(row));
  return (ref) => positionOfKey(keyOf(ref) as string, blockSize);
}

/** The position of the sample with this cache key. */
export function positionOfKey(key: string, blockSize: number): number {
  return Number.parseInt(key.slice(0, 8), 16) % blockSize;
}

/** Splits samples into blocks in which no two have the same position. Each sample takes the first block with room. */
export function packBlocks<Sample>(
  refs: readonly Sample[],
  { blockSize, positionOf }: BlockLayout<Sample>,
): Sample[][] {
  const blocks: Sample[][] = [];
  const firstFree = new Uint32Array(blockSize);
  for (const [index, ref] of refs.entries()) {
    const position = positionOf?.(ref) ?? index % blockSize;
    const block = Math.max(firstFree[position] as number, blocks.length - openBlocksMax);
    firstFree[position] = block + 1;
    blocks[block] ??= [];
    blocks[block].push(ref);
  }
  return blocks;
}

/**
 * Runs a block of packBlocks() with each sample at its position. `input` and every output have blockSize rows, of which
 * the first belong to `block`, in its order.
 */
export function runAtPositions(
  run: (input: Uint8Array) => readonly ArrayBufferView[],
  block: readonly SampleRef[],
  input: Uint8Array,
  layout: BlockLayout,
): Uint8Array[] {
  const outputs = run(atPositions(block, input, layout)).map(viewBytes);
  const { blockSize, positionOf } = layout;
  return positionOf ? outputs.map((rows) => moved(rows, blockSize, block.map(positionOf), [...block.keys()])) : outputs;
}

/** Moves the first rows of `input`, which belong to `block`, to their samples' positions. */
export function atPositions(block: readonly SampleRef[], input: Uint8Array, layout: BlockLayout): Uint8Array {
  const { blockSize, positionOf } = layout;
  return positionOf ? moved(input, blockSize, [...block.keys()], block.map(positionOf)) : input;
}

function moved(rows: Uint8Array, blockSize: number, from: readonly number[], to: readonly number[]): Uint8Array {
  const [result, bytes] = [new Uint8Array(rows.length), rows.length / blockSize];
  for (const [i, row] of from.entries())
    result.set(rows.subarray(row * bytes, (row + 1) * bytes), (to[i] as number) * bytes);
  return result;
}

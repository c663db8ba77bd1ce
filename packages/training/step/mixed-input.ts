// Computes features for micro-batches that are mixed at the input. Each mixed sample is unique and cannot be cached, so
// every step reads, mixes and runs them through the frozen prefix. The next micro-batch is prefetched.

import type { StageProgram } from '@thaw/engine/engine.ts';
import type { Grid } from '@thaw/graph/grid.ts';
import type { InputBlock, LoadBlock } from '../cache/input-level.ts';
import { refKey, type SampleRef } from '../cache/level.ts';
import type { CommsLink } from '../link/comms-link.ts';
import type { FeatureBatch } from '../stage/batch-source.ts';
import { type Mix, mixRows } from './mix.ts';

export interface MixedInputOptions extends Pick<CommsLink, 'interruptible'> {
  readonly program: StageProgram;
  readonly loadBlock: LoadBlock;
  readonly blockSize: number;
  /** The spatial layout of a sample's row. */
  readonly grids: readonly Grid[];
  /** Whether the program takes the mixed bytes instead of features. */
  readonly takesSamples?: boolean;
}

export interface MixedRows extends FeatureBatch {
  /** For each row, the row that it was mixed with. */
  readonly partners: Int32Array;
  /** The mixing ratio λ: the weight of the sample itself. */
  readonly share: number;
}

interface Mixed {
  readonly mix: Mix;
  readonly partnersOf: (present: readonly boolean[]) => Int32Array;
  /** How many rows the result has. */
  readonly rows: number;
  /** The next call's samples, for prefetching. */
  readonly upcoming: readonly SampleRef[];
}

export interface MixedInput {
  rows(refs: readonly SampleRef[], mixed: Mixed): Promise<MixedRows>;
}

export function mixedInput(options: MixedInputOptions): MixedInput {
  const { grids } = options;
  const rowBytes = grids.reduce((sum, { height, width, channels }) => sum + height * width * channels, 0);
  const keyOf = (refs: readonly SampleRef[]): string => refs.map(refKey).join();
  let next: { readonly key: string; readonly block: Promise<InputBlock> } | null = null;
  return {
    async rows(refs, { mix, partnersOf, rows, upcoming }) {
      const block = next?.key === keyOf(refs) ? next.block : load(options, refs, rowBytes);
      next = null;
      const { input, present } = await options.interruptible(block);
      next = { key: keyOf(upcoming), block: load(options, upcoming, rowBytes) };
      next.block.catch(() => {}); // the next call surfaces the error; a discarded block must not reject unhandled
      const partners = partnersOf(present);
      const share = mixRows(input, rowBytes, { mix, partners, grids });
      const features = options.takesSamples
        ? { samples: Buffer.concat([input], rows * rowBytes) }
        : featuresOfSamples(options, { input, present }, rows);
      return { features, present, partners, share };
    },
  };
}

/** Reads every sample of a micro-batch, which may be larger than a block. */
async function load(
  { loadBlock, blockSize }: MixedInputOptions,
  refs: readonly SampleRef[],
  rowBytes: number,
): Promise<InputBlock> {
  const input = new Uint8Array(refs.length * rowBytes);
  const present: boolean[] = [];
  for (let first = 0; first < refs.length; first += blockSize) {
    const block = await loadBlock(refs.slice(first, first + blockSize), refs.slice(first + blockSize));
    const count = Math.min(blockSize, refs.length - first);
    input.set(block.input.subarray(0, count * rowBytes), first * rowBytes);
    present.push(...block.present.slice(0, count));
  }
  return { input, present };
}

/** Features of any number of samples, [rows, boundaryFloats]; absent rows are zero. */
export function featuresOfSamples(
  { program, blockSize }: Pick<MixedInputOptions, 'program' | 'blockSize'>,
  { input, present }: InputBlock,
  rows: number,
): Float32Array {
  const floats = program.partition.boundaryFloats;
  const rowBytes = input.length / present.length;
  const features = new Float32Array(rows * floats);
  for (let first = 0; first < present.length; first += blockSize) {
    const block = new Uint8Array(blockSize * rowBytes);
    block.set(input.subarray(first * rowBytes, (first + blockSize) * rowBytes));
    const found = program.features(block);
    for (let row = first; row < Math.min(first + blockSize, present.length); row++) {
      if (present[row]) features.set(found.subarray((row - first) * floats, (row - first + 1) * floats), row * floats);
    }
  }
  return features;
}

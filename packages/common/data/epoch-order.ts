// Selects the samples of a shard for each step. A shard is shuffled with the key (seed, epoch, shard), and its samples
// are spread evenly over the epoch's steps: 15 or 16 per step, never 16, …, 16, 7.

import { keyedStream, permutation, type RandomStream } from '../random/stream.ts';

export interface EpochOrderOptions {
  readonly seed: number;
  /** Number of the epoch, counted from 0 over the whole job. */
  readonly epoch: number;
  readonly shard: number;
  /** Rows of the training set in this shard. */
  readonly rows: Uint32Array;
}

export function epochOrder({ seed, epoch, shard, rows }: EpochOrderOptions): Uint32Array {
  return permutation(keyedStream(seed, 'order', epoch, shard), rows.length).map((index) => rows[index] as number);
}

/** Rows of one step, a view on `order`. `stepInEpoch` counts from 0. */
export function microBatchRows(options: {
  order: Uint32Array;
  stepInEpoch: number;
  stepsPerEpoch: number;
}): Uint32Array {
  const { order, stepInEpoch, stepsPerEpoch } = options;
  const start = (step: number): number => Math.floor((order.length * step) / stepsPerEpoch);
  return order.subarray(start(stepInEpoch), start(stepInEpoch + 1));
}

/** The index of a training sample's view without augmentation. */
export const plainView = -1;

/** Index of the view that an epoch uses. `views` is the number of augmented views, or ResolvedStage.views. */
export function viewOf(epoch: number, views: number | 'plain' | 'fresh'): number {
  if (views === 'plain') return plainView;
  return views === 'fresh' ? epoch : epoch % views;
}

/** The random stream that augments one view of a sample. `id`: the sample's ID in the manifest. */
export function viewStream(seed: number, view: number, id: string): RandomStream {
  return keyedStream(seed, 'augment', view, id);
}

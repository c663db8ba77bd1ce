// A production training step in one process: frozen-prefix features, per-shard gradients, quantization with a shared
// scale, summation and the update.

import type { LossSums, StageProgram } from '@thaw/engine/engine.ts';
import { blockSize } from '@thaw/graph/block-size.ts';
import type { TensorLayout } from '@thaw/graph/weights/tensor-layout.ts';
import { maximaOf, quantizeRange } from '@thaw/training/collective/core/gradient-sum.ts';
import { scaleOf } from '@thaw/training/collective/core/scale.ts';
import { writeSum } from '@thaw/training/collective/core/vector-kernels.ts';
import type { ReducedGradient } from '@thaw/training/state/update-rule.ts';

export interface ShardBatch {
  /** [samples, height, width, 3], at most a block and at most the program's micro-batch. */
  readonly pixels: Uint8Array;
  readonly labels: readonly number[];
  readonly sampleIds: readonly string[];
  readonly epoch: number;
}

export interface ShardGradient {
  readonly gradient: Float32Array;
  readonly sums: LossSums;
}

/** Gradient sum of every shard's samples, which together are at most a block. */
export function shardGradients(
  program: StageProgram,
  batches: readonly ShardBatch[],
  microBatch: number,
): readonly ShardGradient[] {
  const { boundaryFloats } = program.partition;
  const pixels = Buffer.concat(batches.map((batch) => batch.pixels));
  const samples = batches.reduce((sum, { labels }) => sum + labels.length, 0);
  const block = new Uint8Array((pixels.length / samples) * blockSize);
  block.set(pixels);
  const features = program.features(block);
  let row = 0;
  return batches.map((batch) => {
    const end = row + batch.labels.length;
    const own = features.subarray(row * boundaryFloats, end * boundaryFloats);
    row = end;
    return shardGradient(program, { batch, features: own, microBatch });
  });
}

/** Rows beyond the samples are padding of weight 0. */
function shardGradient(
  program: StageProgram,
  shard: { readonly batch: ShardBatch; readonly features: Float32Array; readonly microBatch: number },
): ShardGradient {
  const { microBatch } = shard;
  const { labels, sampleIds, epoch } = shard.batch;
  const features = new Float32Array(microBatch * program.partition.boundaryFloats);
  features.set(shard.features);
  const padded = new Float32Array(microBatch);
  padded.set(labels);
  const weights = new Float32Array(microBatch).fill(1, 0, labels.length);
  const { gradient, ...sums } = program.gradients({ features, labels: padded, weights, sampleIds, epoch });
  return { gradient, sums };
}

/** Adds gradients up as if every shard were hosted by a member of its own. */
export function reduce(
  layout: TensorLayout,
  gradients: readonly Float32Array[],
  { step, weight }: { readonly step: number; readonly weight: number },
): ReducedGradient {
  const maxima = gradients.map((gradient) => maximaOf(layout, [gradient]));
  const { exponents } = scaleOf(maxima, { tensors: layout.entries.length, shards: gradients.length });
  const sums = new Int32Array(layout.length);
  for (const gradient of gradients) {
    const part = new Int32Array(layout.length);
    quantizeRange({ layout, exponents, gradients: [gradient], keys: null, target: part }, 0, layout.length);
    writeSum(sums, sums, part);
  }
  return { step, sums, exponents, weight };
}

// Batch normalization in training mode as one fused operation, forward and backward (cuDNN's on a GPU). The fused
// operation has no mask, so it runs on the rows that hold samples, and the padding rows become zeros.

import * as tf from '@tensorflow/tfjs-core';
import type { Layer } from '@thaw/graph/layers/layer.ts';
import { booleanOf } from '@thaw/graph/layers/layer-config.ts';
import type { Moments, WeightValues } from '@thaw/graph/layers/layer-kind.ts';
import type { StatisticsEntry } from '@thaw/graph/stages/batch-statistics.ts';
import type { MicroBatch } from '../engine.ts';
import type { DeviceTrace } from '../tensor-function.ts';
import type { Node } from '../tensorflow/graph.ts';
import { constantOf } from '../tensorflow/tensor-memory.ts';

type Weighted = Pick<MicroBatch, 'weights'>;

/** Whether a batch's samples precede all its rows of weight 0. An unreadable sample may leave a gap. */
export function hasLeadingSamples(batch: Weighted): boolean {
  return batch.weights.subarray(0, samplesIn(batch)).every((weight) => weight > 0);
}

/** The fused operation computes the unbiased variance, which needs two values even if a batch has one sample. */
export function isFusable({ valuesPerSample }: StatisticsEntry): boolean {
  return valuesPerSample > 1;
}

const samplesIn = ({ weights }: Weighted): number => weights.filter((weight) => weight > 0).length;

type Normalize = (
  layer: Layer,
  entry: StatisticsEntry,
  x: tf.Tensor,
  weight: WeightValues,
) => Moments & { readonly output: tf.Tensor };

/** Returns the normalization for batches with hasLeadingSamples(). */
export function fusedBatchNorm(trace: DeviceTrace<Weighted>): Normalize {
  const { ops, nodeOf, tensorOf } = trace;
  const feedCount = (count: (batch: Weighted) => number): Node =>
    trace.feed((batch) => constantOf([count(batch)], 'int32', []));
  const [zero, whole] = [ops.scalar(0), ops.scalar(-1)];
  // Stacking marks these as host tensors. TensorFlow would permute fed vectors on the GPU and wait for them in every layer.
  const size = ops.stack([feedCount(samplesIn), whole, whole, whole]);
  const after = ops.stack([zero, feedCount((batch) => batch.weights.length - samplesIn(batch))]);
  const padding = ops.stack([after, ...Array.from({ length: 3 }, () => ops.vector([0, 0]))]);
  const samples = trace.feed((batch) => constantOf([samplesIn(batch)], 'float32', []));
  const none = ops.vector([], 'float32');
  return (layer, { channels, valuesPerSample, epsilon }, input, weight) => {
    const { shape } = input;
    const images = shape.length === 4 ? shape : [shape[0] as number, valuesPerSample, 1, channels];
    const sampleRows = (x: tf.Tensor): Node =>
      ops.op('Slice', [ops.reshape(nodeOf(x), images), ops.vector([0, 0, 0, 0]), size]);
    const allRows = (x: Node): tf.Tensor => tensorOf(ops.reshape(ops.op('Pad', [x, padding]), shape));
    const gamma = booleanOf(layer, 'scale', true) ? weight('gamma') : tf.ones([channels]);
    const beta = booleanOf(layer, 'center', true) ? weight('beta') : tf.zeros([channels]);
    const [x, scale] = [sampleRows(input), nodeOf(gamma)];
    const attributes = { epsilon: { float: epsilon }, is_training: true };
    const forward = ops.graph.operation('FusedBatchNormV3', [x, scale, nodeOf(beta), none, none], attributes, 6);
    const [y, mean, unbiased, ...saved] = forward as [Node, Node, Node, ...Node[]];
    const gradFunc = (dy: tf.Tensor): tf.Tensor[] => {
      const [dx, ...others] = ops.graph.operation(
        'FusedBatchNormGradV3',
        [sampleRows(dy), x, scale, ...saved],
        attributes,
        3,
      );
      return [allRows(dx as Node), ...others.map(tensorOf)];
    };
    const values = ops.mul(samples, valuesPerSample);
    return {
      output: tf.customGrad(() => ({ value: allRows(y), gradFunc }))(input, gamma, beta),
      mean: tensorOf(mean),
      variance: tensorOf(ops.mul(unbiased, ops.div(ops.sub(values, 1), values))),
    };
  };
}

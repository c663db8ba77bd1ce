// Normalization layers: BatchNorm, LayerNorm, RMSNorm, and normalization or rescaling with fixed values.

import type * as tf from '@tensorflow/tfjs-core';
import { requireLastAxis } from './last-axis.ts';
import { badConfig, booleanOf, type ConfiguredLayer, countOf, numberOf, numbersOf } from './layer-config.ts';
import {
  first,
  type LayerKind,
  type Ops,
  onlyInput,
  perChannelWeights,
  sameAsInput,
  type WeightValues,
} from './layer-kind.ts';

/**
 * Turns inference-mode normalization into one multiply-add: scale = gamma / sqrt(variance + epsilon), shift = beta -
 * mean * scale.
 */
export function scaleAndShift(
  ops: Ops,
  layer: ConfiguredLayer,
  weight: WeightValues,
): { scale: tf.Tensor; shift: tf.Tensor } {
  const deviation = ops.sqrt(ops.add(weight('moving_variance'), numberOf(layer, 'epsilon', 1e-3)));
  const scale = booleanOf(layer, 'scale', true) ? ops.div(weight('gamma'), deviation) : ops.div(1, deviation);
  const scaledMean = ops.mul(weight('moving_mean'), scale);
  const shift = booleanOf(layer, 'center', true) ? ops.sub(weight('beta'), scaledMean) : ops.neg(scaledMean);
  return { scale, shift };
}

/** The output has the input's shape: only values change. */
const outputShape = sameAsInput(requireLastAxis);
const statistics = perChannelWeights({ mean: 'movingMean', variance: 'movingVariance' });

export const batchNormalization: LayerKind = {
  outputShape,
  weights(layer, inputs) {
    const shape = [onlyInput(layer, inputs).at(-1) as number];
    return [
      ...(booleanOf(layer, 'scale', true) ? [{ name: 'gamma', shape, role: 'gamma' } as const] : []),
      ...(booleanOf(layer, 'center', true) ? [{ name: 'beta', shape, role: 'beta' } as const] : []),
      { name: 'moving_mean', shape, role: 'movingMean' },
      { name: 'moving_variance', shape, role: 'movingVariance' },
    ];
  },
  /**
   * Uses the batch statistics if the caller provides them (gradients flow through them), else the moving statistics.
   */
  run(ops, call) {
    const moments = call.moments?.(call.layer, first(call)) ?? null;
    const measured = new Map([
      ['moving_mean', moments?.mean],
      ['moving_variance', moments?.variance],
    ]);
    const { scale, shift } = scaleAndShift(ops, call.layer, (name) => measured.get(name) ?? call.weight(name));
    return ops.add(ops.mul(first(call), scale), shift);
  },
  keras: (layer) => ({
    axis: -1,
    momentum: numberOf(layer, 'momentum', 0.99),
    epsilon: numberOf(layer, 'epsilon', 1e-3),
    center: booleanOf(layer, 'center', true),
    scale: booleanOf(layer, 'scale', true),
  }),
};

/** Lower bound on the standard deviation, as in Keras. */
const deviationMin = 1e-7;

/** Keras' Normalization layer. Its `count` weight does not affect the output and is not imported. */
export const normalization: LayerKind = {
  outputShape(layer, inputs) {
    const input = outputShape(layer, inputs);
    if (booleanOf(layer, 'invert', false)) throw badConfig(layer, 'invert', 'false');
    if (hasOwnStatistics(layer)) {
      for (const key of ['mean', 'variance']) numbersOf(layer, key, input.at(-1) as number);
    }
    return input;
  },
  weights: (layer, inputs) => (hasOwnStatistics(layer) ? [] : statistics(layer, inputs)),
  run(ops, call) {
    const { layer, weight } = call;
    const statistic = (name: string): tf.Tensor =>
      hasOwnStatistics(layer) ? channelValues(ops, call, { key: name }) : weight(name);
    const deviation = ops.maximum(ops.sqrt(statistic('variance')), deviationMin);
    return ops.div(ops.sub(first(call), statistic('mean')), deviation);
  },
  keras: ({ config }) => ({ axis: -1, mean: config.mean ?? null, variance: config.variance ?? null }),
};

/** Returns whether the mean and variance are stored in the config instead of as weights. */
function hasOwnStatistics({ config }: ConfiguredLayer): boolean {
  return (config.mean ?? config.variance ?? null) !== null;
}

export const rescaling: LayerKind = {
  outputShape(layer, inputs) {
    const input = onlyInput(layer, inputs);
    const channels = input.at(-1) as number;
    numbersOf(layer, 'scale', channels);
    numbersOf(layer, 'offset', channels, 0);
    return input;
  },
  run: (ops, call) =>
    ops.add(
      ops.mul(first(call), channelValues(ops, call, { key: 'scale' })),
      channelValues(ops, call, { key: 'offset', fallback: 0 }),
    ),
  keras: ({ config }) => ({ scale: config.scale, offset: config.offset ?? 0 }),
};

/** Reads one number, or one for each channel. */
function channelValues(
  ops: Ops,
  { layer }: { readonly layer: ConfiguredLayer & { readonly outputShape: readonly number[] } },
  { key, fallback }: { readonly key: string; readonly fallback?: number },
): tf.Tensor {
  const values = numbersOf(layer, key, layer.outputShape.at(-1) as number, fallback);
  return typeof values === 'number' ? ops.scalar(values) : ops.tensor1d(values);
}

/**
 * Layer normalization (Ba et al., 2016) over the last axis. The gradient is in closed form, because the tfjs gradient
 * computes powers.
 */
export const layerNormalization: LayerKind = {
  outputShape,
  weights: perChannelWeights({ gamma: 'gamma', beta: 'beta' }),
  run(ops, call) {
    const epsilon = numberOf(call.layer, 'epsilon', 1e-3);
    const normalized = standardizeLastAxis(ops, first(call), epsilon, call.compiled !== undefined);
    return ops.add(ops.mul(normalized, call.weight('gamma')), call.weight('beta'));
  },
  keras: (layer) => ({ axis: -1, epsilon: numberOf(layer, 'epsilon', 1e-3), center: true, scale: true }),
};

/** Standardizes each feature with fixed statistics. See model/standardization.ts. */
export const standardization: LayerKind = {
  isCustom: true,
  outputShape: onlyInput,
  weights: statistics,
  run: (ops, call) => ops.div(ops.sub(first(call), call.weight('mean')), ops.sqrt(call.weight('variance'))),
  keras: () => ({}),
};

/**
 * Standardizes the last axis to zero mean and unit variance. If the variance does not depend on the mean, XLA computes
 * both in one pass over the input.
 */
export const standardizeLastAxis = (ops: Ops, given: tf.Tensor, epsilon: number, isCompiled = false): tf.Tensor =>
  ops.customGrad((x, save) => {
    const mean = ops.mean(x as tf.Tensor, -1, true);
    const centered = ops.sub(x as tf.Tensor, mean);
    const variance = isCompiled
      ? ops.relu(ops.sub(ops.mean(ops.square(x as tf.Tensor), -1, true), ops.square(mean)))
      : ops.mean(ops.square(centered), -1, true);
    const inverse = ops.div(1, ops.sqrt(ops.add(variance, epsilon)));
    const value = ops.mul(centered, inverse);
    (save as tf.GradSaveFunc)([value, inverse]);
    return {
      value,
      gradFunc: (dy: tf.Tensor, saved: tf.Tensor[]) => {
        const [y, scale] = saved as [tf.Tensor, tf.Tensor];
        const projection = ops.mean(ops.mul(dy, y), -1, true);
        return ops.mul(scale, ops.sub(ops.sub(dy, ops.mean(dy, -1, true)), ops.mul(y, projection)));
      },
    };
  })(given);

/**
 * RMSNorm (Zhang and Sennrich, 2019), which has no centering and no bias. With `heads`, each head is normalized
 * separately with a shared scale. With `offset`, the scale is offset + weight: Gemma stores the difference from 1.
 */
export const rmsNormalization: LayerKind = {
  isCustom: true,
  outputShape,
  weights: (layer, inputs) => [
    { name: 'scale', shape: [(onlyInput(layer, inputs).at(-1) as number) / countOf(layer, 'heads', 1)], role: 'gamma' },
  ],
  run(ops, call) {
    const x = first(call);
    const heads = countOf(call.layer, 'heads', 1);
    const perHead =
      heads === 1 ? x : ops.reshape(x, [...x.shape.slice(0, -1), heads, (x.shape.at(-1) as number) / heads]);
    const normalized = rmsNormalize(ops, perHead, numberOf(call.layer, 'epsilon', 1e-6));
    const offset = numberOf(call.layer, 'offset', 0);
    const scaled = ops.mul(normalized, offset === 0 ? call.weight('scale') : ops.add(call.weight('scale'), offset));
    return heads === 1 ? scaled : ops.reshape(scaled, x.shape);
  },
  keras: (layer) => ({
    axis: -1,
    epsilon: numberOf(layer, 'epsilon', 1e-6),
    heads: countOf(layer, 'heads', 1),
    offset: numberOf(layer, 'offset', 0),
  }),
};

const rmsNormalize = (ops: Ops, given: tf.Tensor, epsilon: number): tf.Tensor =>
  ops.customGrad((x, save) => {
    const inverse = ops.div(1, ops.sqrt(ops.add(ops.mean(ops.square(x as tf.Tensor), -1, true), epsilon)));
    const value = ops.mul(x as tf.Tensor, inverse);
    (save as tf.GradSaveFunc)([value, inverse]);
    return {
      value,
      gradFunc: (dy: tf.Tensor, saved: tf.Tensor[]) => {
        const [y, scale] = saved as [tf.Tensor, tf.Tensor];
        return ops.mul(scale, ops.sub(dy, ops.mul(y, ops.mean(ops.mul(dy, y), -1, true))));
      },
    };
  })(given);

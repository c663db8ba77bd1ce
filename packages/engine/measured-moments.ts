// Measures batch normalization statistics during a forward pass. Each layer in the layout gets the mean and variance of
// its input, which are also returned with the model's outputs.

import * as tf from '@tensorflow/tfjs-core';
import { invariant } from '@thaw/common/errors/thaw-error.ts';
import type { Moments, MomentsOf } from '@thaw/graph/layers/layer-kind.ts';
import type { StatisticsLayout } from '@thaw/graph/stages/batch-statistics.ts';
import type { Feed } from './tensor-function.ts';

/** A batch whose rows count by their weight: rows of weight 0 are padding or unreadable. */
interface Weighted {
  readonly weights: Float32Array;
}

export interface MeasuredMoments {
  /** Returns the moments that a layer normalizes with; null if the layout is empty. */
  readonly of: MomentsOf | null;
  /** Records the moments of a layer that computes them itself. */
  record(path: string, moments: Moments): void;
  /** Call this after the forward pass. Returns one vector in layout order, or none if the layout is empty. */
  take(): tf.Tensor[];
}

export function measureMoments(layout: StatisticsLayout, feed: Feed<Weighted>): MeasuredMoments {
  if (layout.entries.length === 0) return { of: null, record: () => undefined, take: () => [] };
  const presence = feed(({ weights }) => tf.tensor2d(presenceOf(weights), [1, weights.length])) as tf.Tensor2D;
  const present = feed(({ weights }) => tf.scalar(presentIn(weights)));
  const measuredPaths = new Set(layout.entries.map(({ path }) => path));
  const measured = new Map<string, Moments>();
  const copy = (tensor: tf.Tensor): tf.Tensor => tf.keep(tf.clone(tensor));
  const record = (path: string, { mean, variance }: Moments): void => {
    measured.set(path, { mean: copy(mean), variance: copy(variance) });
  };
  return {
    record,
    of({ path }, x) {
      if (!measuredPaths.has(path)) return null;
      const moments = batchMoments(x, presence, present);
      record(path, moments);
      return moments;
    },
    take() {
      const parts = layout.entries.flatMap(({ path }) => {
        const moments = measured.get(path);
        invariant(moments !== undefined, `${path} was not run`);
        return [moments.mean, moments.variance];
      });
      const joined = tf.concat(parts);
      tf.dispose(parts);
      return [joined];
    },
  };
}

function presenceOf(weights: Float32Array): Float32Array {
  return weights.map((weight) => (weight > 0 ? 1 : 0));
}

function presentIn(weights: Float32Array): number {
  const present = presenceOf(weights).reduce((sum, one) => sum + one, 0);
  invariant(present > 0, 'batch statistics need at least one sample');
  return present;
}

/**
 * The moments of `x`. `presence` is a [1, batch] mask of ones and zeros, and `present` is its sum (at least 1). The
 * computation is differentiable.
 */
export function batchMoments(x: tf.Tensor, presence: tf.Tensor2D, present: tf.Tensor): Moments {
  const [batch = 0] = x.shape;
  const channels = x.shape.at(-1) as number;
  const flat = tf.reshape(x, [batch, -1, channels]);
  const rowWeights = tf.div(presence, tf.mul(present, flat.shape[1] as number)) as tf.Tensor2D;
  const average = (values: tf.Tensor): tf.Tensor =>
    tf.reshape(tf.matMul(rowWeights, tf.sum(values, 1) as tf.Tensor2D), [channels]);
  const mean = average(flat);
  return { mean, variance: average(tf.square(tf.sub(flat, mean))) };
}

// Computes the mean and variance of a layer's input over a batch, masking out padding rows. The computation is
// differentiable.

import * as tf from '@tensorflow/tfjs-core';
import type { Moments } from '@thaw/graph/layers/layer-kind.ts';

/** The moments of `x`. `presence` is a [1, batch] mask of ones and zeros, and `present` is its sum (at least 1). */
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

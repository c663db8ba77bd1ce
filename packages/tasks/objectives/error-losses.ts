// MSE, MAE and Huber losses, as defined in Keras, for any objective with numeric targets.

import type * as tf from '@tensorflow/tfjs-core';
import { emptyObject, positive } from '@thaw/common/schema/fields.ts';
import type { Ops } from '@thaw/graph/layers/layer-kind.ts';
import type { Loss } from '@thaw/graph/output-spec.ts';
import { z } from 'zod';

export const errorLosses = {
  mse: emptyObject(
    'Mean squared error (MSE, L2 loss). In classification, it compares softmax outputs with the one-hot label.',
  ),
  mae: emptyObject('Mean absolute error (MAE, L1 loss), on the same values as `mse`.'),
  huber: z
    .strictObject({ delta: positive('The error at which the loss changes from quadratic to linear.').default(1) })
    .describe('Huber loss, on the same values as `mse`.'),
};

export type ErrorLoss = { readonly kind: 'mse' | 'mae' } | { readonly kind: 'huber'; readonly delta: number };

export function isErrorLoss(loss: Loss): loss is ErrorLoss {
  return loss.kind in errorLosses;
}

/** The loss of each sample, [samples]: the mean over its `errors`, [samples, outputs]. */
export function lossOfErrors(ops: Ops, errors: tf.Tensor, loss: ErrorLoss): tf.Tensor {
  switch (loss.kind) {
    case 'mse':
      return meanOfOutputs(ops, ops.square(errors));
    case 'mae':
      return meanOfOutputs(ops, magnitudes(ops, errors));
    case 'huber':
      return huber(ops, magnitudes(ops, errors), loss.delta);
  }
}

/** Huber's loss, quadratic up to delta and linear from there on: min(|e|, δ) · (|e| − min(|e|, δ) / 2). */
function huber(ops: Ops, magnitude: tf.Tensor, delta: number): tf.Tensor {
  const bounded = ops.minimum(magnitude, delta);
  return meanOfOutputs(ops, ops.mul(bounded, ops.sub(magnitude, ops.mul(bounded, 0.5))));
}

/** Computes |e| as e · sign(e), so that the gradient at zero is zero as in TensorFlow. The tfjs abs gradient is not. */
function magnitudes(ops: Ops, values: tf.Tensor): tf.Tensor {
  return ops.mul(values, ops.sign(values));
}

export function meanOfOutputs(ops: Ops, values: tf.Tensor): tf.Tensor {
  return ops.mul(ops.sum(values, -1), 1 / (values.shape.at(-1) as number));
}

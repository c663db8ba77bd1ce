// Classification losses, as defined in Keras. Each is computed per sample from the logits and a target distribution
// over the classes, in both training and evaluation. Using logits is numerically stable, unlike the logarithm of a
// rounded probability.

import type * as tf from '@tensorflow/tfjs-core';
import { assertNever } from '@thaw/common/errors/thaw-error.ts';
import { fraction, notNegative, positive } from '@thaw/common/schema/fields.ts';
import type { Ops } from '@thaw/graph/layers/layer-kind.ts';
import { z } from 'zod';
import { type ErrorLoss, errorLosses, isErrorLoss, lossOfErrors, meanOfOutputs } from '../error-losses.ts';
import type { Batch } from '../objective.ts';
import { probabilityFloor } from './temperature.ts';

const smoothing = (meaning: string) => ({ labelSmoothing: fraction(meaning).default(0) });
const uniformSmoothing = 'Label smoothing: the fraction of the target that is spread uniformly over all classes.';

export const classLosses = {
  crossEntropy: z.strictObject(smoothing(uniformSmoothing)).describe('Categorical cross-entropy, on softmax outputs.'),
  binaryCrossEntropy: z
    .strictObject(smoothing('Label smoothing: the fraction by which each target moves toward 0.5.'))
    .describe(
      'Mean binary cross-entropy (BCE) with one sigmoid per class. In single-label classification, the largest ' +
        'output is the prediction.',
    ),
  focal: z
    .strictObject({
      gamma: notNegative('Focal-loss gamma. Higher values down-weight easy examples.').default(2),
      alpha: positive('Focal-loss alpha: a constant factor on the loss.').default(0.25),
      ...smoothing(uniformSmoothing),
    })
    .describe('Categorical focal cross-entropy, on softmax outputs.'),
  ...errorLosses,
};

export type ClassLoss =
  | { readonly kind: 'crossEntropy' | 'binaryCrossEntropy'; readonly labelSmoothing: number }
  | { readonly kind: 'focal'; readonly gamma: number; readonly alpha: number; readonly labelSmoothing: number }
  | ErrorLoss;

export const plainCrossEntropy = { kind: 'crossEntropy', labelSmoothing: 0 } as const satisfies ClassLoss;

/** Returns the output activation that matches the loss. */
export function classActivation({ kind }: ClassLoss): 'softmax' | 'sigmoid' {
  return kind === 'binaryCrossEntropy' ? 'sigmoid' : 'softmax';
}

/** Inverts the output activation. Probabilities of 0 and 1 map to finite logits. */
export function logitsOfClasses(probabilities: Float32Array, loss: ClassLoss): Float32Array {
  const log = (probability: number): number => Math.log(Math.max(probability, probabilityFloor));
  if (classActivation(loss) === 'softmax') return probabilities.map(log);
  return probabilities.map((probability) => log(probability) - log(Math.max(1 - probability, belowOne)));
}

/** The distance from 1 to the next smaller float32. */
const belowOne = 2 ** -24;

/** Keras' epsilon: the lower bound on 1 - p before it is raised to a power. */
const restMin = 1e-7;

/** Returns the loss of each sample, [samples], from the logits in `outputs`. */
export function lossesOfClasses(ops: Ops, { outputs: logits, targets }: Batch, loss: ClassLoss): tf.Tensor {
  if (isErrorLoss(loss)) return lossOfErrors(ops, ops.sub(ops.softmax(logits), targets), loss);
  const classes = logits.shape.at(-1) as number;
  switch (loss.kind) {
    case 'crossEntropy':
      return crossEntropy(ops, logits, smoothed(ops, targets, loss.labelSmoothing, 1 / classes));
    case 'binaryCrossEntropy':
      return binaryCrossEntropy(ops, logits, smoothed(ops, targets, loss.labelSmoothing, 1 / 2));
    case 'focal':
      return focal(ops, logits, smoothed(ops, targets, loss.labelSmoothing, 1 / classes), loss);
    default:
      return assertNever(loss, 'loss');
  }
}

/** Label smoothing (Szegedy et al., CVPR 2016): interpolates each target toward `rest`. */
function smoothed(ops: Ops, targets: tf.Tensor, amount: number, rest: number): tf.Tensor {
  return amount === 0 ? targets : ops.add(ops.mul(targets, 1 - amount), amount * rest);
}

function crossEntropy(ops: Ops, logits: tf.Tensor, targets: tf.Tensor): tf.Tensor {
  return ops.neg(ops.sum(ops.mul(targets, ops.logSoftmax(logits)), -1));
}

/** Binary cross-entropy: −y log σ(x) − (1−y) log(1−σ(x)) = log(1+eˣ) − xy. */
function binaryCrossEntropy(ops: Ops, logits: tf.Tensor, targets: tf.Tensor): tf.Tensor {
  return meanOfOutputs(ops, ops.sub(ops.softplus(logits), ops.mul(logits, targets)));
}

/**
 * Focal loss (Lin et al., ICCV 2017): α (1−p)^γ times the cross-entropy of each class. Keras clips p at 1e-7, which
 * caps the loss of a confident error and zeroes its gradient. This version uses log-softmax, like the other losses.
 */
function focal(
  ops: Ops,
  logits: tf.Tensor,
  targets: tf.Tensor,
  { gamma, alpha }: Extract<ClassLoss, { readonly kind: 'focal' }>,
): tf.Tensor {
  const rest = ops.maximum(ops.sub(1, ops.softmax(logits)), restMin);
  const weighted = ops.mul(targets, ops.mul(ops.pow(rest, gamma), alpha));
  return crossEntropy(ops, logits, weighted);
}

/** The cross-entropy of uniform probabilities, which label smoothing does not change. Undefined for other losses. */
export function chanceLoss(
  { kind }: { readonly kind: string },
  { outputs }: { readonly outputs: number },
): number | undefined {
  if (kind === 'binaryCrossEntropy') return Math.LN2;
  return kind === 'crossEntropy' ? Math.log(outputs) : undefined;
}

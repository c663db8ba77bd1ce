// Semantic segmentation losses, computed on logits that are upsampled from the model's output grid.

import type * as tf from '@tensorflow/tfjs-core';
import { notNegative } from '@thaw/common/schema/fields.ts';
import type { Ops } from '@thaw/graph/layers/layer-kind.ts';
import type { Loss } from '@thaw/graph/output-spec.ts';
import { z } from 'zod';
import { lossesOfClasses, plainCrossEntropy } from '../classification/losses.ts';
import type { Batch } from '../objective.ts';
import { upsampleTensor } from './upsample.ts';

export const crossEntropyDice = z
  .strictObject({ dice: notNegative('Weight of the Dice loss.').default(1) })
  .describe(
    'Cross-entropy plus Dice loss, for semantic segmentation. The Dice loss weights all classes in an image ' +
      'equally, which helps thin and rare classes.',
  );

/** The factor by which a loss upsamples the output grid. The Dice loss is meant for a feature pyramid's finer grid. */
export function lossUpscale(loss: Loss | undefined): number {
  return loss?.kind === 'crossEntropyDice' ? 2 : 4;
}

/** Returns the loss of each sample, [samples]. The targets are the class fractions of each upsampled cell. */
export function maskLosses(ops: Ops, { outputs: coarse, targets }: Batch, loss: Loss): tf.Tensor {
  const outputs = upsampleTensor(ops, coarse, lossUpscale(loss));
  const [samples = 0, height = 0, width = 0, classes = 0] = outputs.shape;
  const cells = height * width;
  const flat = {
    outputs: ops.reshape(outputs, [samples * cells, classes]),
    targets: ops.reshape(targets, [samples * cells, classes]),
  };
  const crossEntropy = ops.mean(ops.reshape(lossesOfClasses(ops, flat, plainCrossEntropy), [samples, cells]), 1);
  if (loss.kind !== 'crossEntropyDice') return crossEntropy;
  const shape = [samples, cells, classes];
  const dice = diceLosses(ops, ops.reshape(ops.softmax(flat.outputs), shape), ops.reshape(targets, shape));
  return ops.add(crossEntropy, ops.mul(dice, loss.dice as number));
}

/** Lower bound on a denominator, for an image without labeled pixels. */
const denominatorMin = 1e-6;

/**
 * Soft Dice loss (Milletari et al., 3DV 2016), averaged over the classes that occur in each image, so that a sample's
 * loss does not depend on its batch. Unlabeled pixels are excluded. Both inputs are [samples, cells, classes].
 */
function diceLosses(ops: Ops, probabilities: tf.Tensor, targets: tf.Tensor): tf.Tensor {
  const labeled = ops.sum(targets, 2, true);
  const actual = ops.sum(targets, 1);
  const predicted = ops.sum(ops.mul(probabilities, labeled), 1);
  const intersection = ops.sum(ops.mul(probabilities, targets), 1);
  const dice = ops.div(ops.mul(intersection, 2), ops.maximum(ops.add(actual, predicted), denominatorMin));
  const occurs = ops.cast(ops.greater(actual, 0), 'float32');
  return ops.div(ops.sum(ops.mul(occurs, ops.sub(1, dice)), 1), ops.maximum(ops.sum(occurs, 1), 1));
}

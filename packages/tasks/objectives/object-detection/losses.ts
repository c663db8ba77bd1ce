// Object detection losses: classification of each grid cell, and bounding box regression.

import type * as tf from '@tensorflow/tfjs-core';
import { notNegative } from '@thaw/common/schema/fields.ts';
import type { Ops } from '@thaw/graph/layers/layer-kind.ts';
import { z } from 'zod';
import type { Batch } from '../objective.ts';
import { baseDistance, priorBias } from './fcos.ts';

export const focalBoxes = z
  .strictObject({ gamma: notNegative('Focal-loss gamma. Higher values down-weight easy examples.').default(2) })
  .describe('Focal loss for the class of each grid cell, plus generalized IoU (GIoU) loss for bounding boxes.');

/**
 * Sigmoid focal loss (Lin et al., ICCV 2017) plus GIoU loss (Rezatofighi et al., CVPR 2019), both normalized by the
 * number of positive cells.
 */
export function detectionLosses(ops: Ops, { outputs, targets: flat }: Batch, gamma: number): tf.Tensor {
  const [samples = 0, height = 0, width = 0, channels = 0] = outputs.shape;
  const classes = channels - 4;
  const targets = ops.reshape(flat, [samples, height, width, classes + 6]);
  const sliceChannels = (of: tf.Tensor, from: number, size: number) =>
    ops.slice(of, [0, 0, 0, from], [samples, height, width, size]);
  const focal = focalLosses(ops, {
    outputs: sliceChannels(outputs, 0, classes),
    wanted: sliceChannels(targets, 0, classes),
    gamma,
  });
  const classLoss = ops.mul(ops.sum(focal, -1, true), sliceChannels(targets, classes + 5, 1));
  const errors = giouLosses(ops, sliceChannels(outputs, classes, 4), sliceChannels(targets, classes, 4));
  return ops.sum(ops.add(classLoss, ops.mul(errors, sliceChannels(targets, classes + 4, 1))), [1, 2, 3]);
}

export const qualityBoxes = z
  .strictObject({ giou: notNegative('Weight of the generalized IoU (GIoU) loss.').default(2) })
  .describe("Quality focal loss, which trains each grid cell's score to predict its box's IoU, plus GIoU loss.");

/**
 * Quality focal loss (Li et al., NeurIPS 2020) plus GIoU loss. The score of a positive cell learns the IoU of its box,
 * so NMS keeps the tightest box of an object.
 */
export function qualityLosses(ops: Ops, { outputs, targets: flat }: Batch, giouWeight: number): tf.Tensor {
  const [samples = 0, height = 0, width = 0, channels = 0] = outputs.shape;
  const classes = channels - 4;
  type Pair = [tf.Tensor, tf.Tensor];
  const targets = ops.reshape(flat, [samples, height, width, classes + 6]);
  const [isClass, wanted, boxWeight, classWeight] = ops.split(targets, [classes, 4, 1, 1], 3) as [...Pair, ...Pair];
  const [classOutputs, boxOutputs] = ops.split(outputs, [classes, 4], 3) as Pair;
  const { iou, errors } = compareBoxes(ops, boxOutputs, wanted);
  const quality = ops.mul(isClass, stopGradient(ops, iou));
  const logits = ops.sub(classOutputs, priorBias);
  const bce = ops.sub(ops.softplus(logits), ops.mul(logits, quality));
  const focal = ops.sum(ops.mul(bce, ops.square(ops.sub(ops.sigmoid(logits), quality))), -1, true);
  return ops.sum(ops.add(ops.mul(focal, classWeight), ops.mul(errors, ops.mul(boxWeight, giouWeight))), [1, 2, 3]);
}

function stopGradient(ops: Ops, x: tf.Tensor): tf.Tensor {
  return ops.customGrad(() => ({ value: ops.mul(x, 1), gradFunc: (dy: tf.Tensor) => ops.zerosLike(dy) }))(x);
}

interface FocalInputs {
  readonly outputs: tf.Tensor;
  /** 1 for positives, 0 for negatives. */
  readonly wanted: tf.Tensor;
  readonly gamma: number;
}

/** Returns the elementwise sigmoid focal loss, with alpha 0.25. */
export function focalLosses(ops: Ops, { outputs, wanted, gamma }: FocalInputs): tf.Tensor {
  const logits = ops.sub(outputs, priorBias);
  const bce = ops.sub(ops.softplus(logits), ops.mul(logits, wanted));
  const scores = ops.sigmoid(logits);
  const errorProbability = ops.add(ops.mul(scores, ops.sub(1, wanted)), ops.mul(ops.sub(1, scores), wanted));
  const focalWeight = ops.mul(ops.pow(ops.maximum(errorProbability, 1e-7), gamma), ops.sub(0.75, ops.mul(0.5, wanted)));
  return ops.mul(bce, focalWeight);
}

/**
 * Returns 1 - GIoU for boxes that share a cell. `outputs` encode the distances to the left, top, right and bottom
 * edges, and `wanted` has the true distances: [samples, height, width, 4].
 */
export function giouLosses(ops: Ops, outputs: tf.Tensor, wanted: tf.Tensor): tf.Tensor {
  return compareBoxes(ops, outputs, wanted).errors;
}

function compareBoxes(ops: Ops, outputs: tf.Tensor, wanted: tf.Tensor): Record<'iou' | 'errors', tf.Tensor> {
  const predicted = ops.mul(baseDistance, ops.exp(ops.clipByValue(outputs, -6, 6)));
  const [samples = 0, height = 0, width = 0] = predicted.shape;
  const areaOf = (distances: tf.Tensor): tf.Tensor => {
    const [left, top, right, bottom] = [0, 1, 2, 3].map((edge) =>
      ops.slice(distances, [0, 0, 0, edge], [samples, height, width, 1]),
    ) as [tf.Tensor, tf.Tensor, tf.Tensor, tf.Tensor];
    return ops.mul(ops.add(left, right), ops.add(top, bottom));
  };
  const intersection = areaOf(ops.minimum(predicted, wanted));
  const union = ops.sub(ops.add(areaOf(predicted), areaOf(wanted)), intersection);
  const hull = areaOf(ops.maximum(predicted, wanted));
  const iou = ops.div(intersection, union);
  return { iou, errors: ops.add(ops.sub(1, iou), ops.div(ops.sub(hull, union), hull)) };
}

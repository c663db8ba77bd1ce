// Temporal action detection losses: classification of each time step, and regression of segment boundaries.

import type * as tf from '@tensorflow/tfjs-core';
import type { Ops } from '@thaw/graph/layers/layer-kind.ts';
import { baseDistance } from '../object-detection/fcos.ts';
import { focalLosses } from '../object-detection/losses.ts';
import type { Batch } from '../objective.ts';

/** Sigmoid focal loss for classes (Lin et al., ICCV 2017), plus 1 - temporal IoU for segments. */
export function actionDetectionLosses(ops: Ops, { outputs, targets: flat }: Batch, gamma: number): tf.Tensor {
  const [samples = 0, , timeSteps = 0, channels = 0] = outputs.shape;
  const classes = channels - 2;
  const predicted = ops.reshape(outputs, [samples, timeSteps, channels]);
  const targets = ops.reshape(flat, [samples, timeSteps, classes + 4]);
  const sliceChannels = (of: tf.Tensor, from: number, size: number) =>
    ops.slice(of, [0, 0, from], [samples, timeSteps, size]);
  const classOutputs = sliceChannels(predicted, 0, classes);
  const focal = focalLosses(ops, { outputs: classOutputs, wanted: sliceChannels(targets, 0, classes), gamma });
  const classLoss = ops.mul(ops.sum(focal, -1, true), sliceChannels(targets, classes + 3, 1));
  const distances = ops.mul(baseDistance, ops.exp(ops.clipByValue(sliceChannels(predicted, classes, 2), -6, 6)));
  const segmentLoss = ops.mul(
    temporalIouLoss(ops, distances, sliceChannels(targets, classes, 2)),
    sliceChannels(targets, classes + 2, 1),
  );
  return ops.sum(ops.add(classLoss, segmentLoss), [1, 2]);
}

/** Both segments contain the time step, so the smaller distances define their intersection. */
function temporalIouLoss(ops: Ops, predicted: tf.Tensor, targets: tf.Tensor): tf.Tensor {
  const intersection = ops.sum(ops.minimum(predicted, targets), -1, true);
  const union = ops.sum(ops.maximum(predicted, targets), -1, true);
  return ops.sub(1, ops.div(intersection, union));
}

// Temporal action detection: predicts the class, start and end of each action in a long video.

import type * as tf from '@tensorflow/tfjs-core';
import { identityAffine } from '@thaw/common/labels/affine.ts';
import type { Boxes } from '@thaw/common/labels/label.ts';
import { notNegative } from '@thaw/common/schema/fields.ts';
import type { HeadChoice } from '@thaw/common/schema/head-layer.ts';
import { timeText } from '@thaw/common/text/number-text.ts';
import type { Ops } from '@thaw/graph/layers/layer-kind.ts';
import type { GridSize, OutputSpec } from '@thaw/graph/output-spec.ts';
import { z } from 'zod';
import { meanOf } from '../../evaluation/mean.ts';
import { spatialHeadLayers } from '../convolutional-head.ts';
import { requireFiniteOutputs } from '../finite-outputs.ts';
import { gridOf } from '../grid-of.ts';
import { boxIouMatching, matchPredictedBoxes, type SampleMatches } from '../object-detection/detection-task.ts';
import { detectionEvaluation } from '../object-detection/evaluation.ts';
import { baseDistance } from '../object-detection/fcos.ts';
import { focalLosses } from '../object-detection/losses.ts';
import { detectionsMax } from '../object-detection/match-boxes.ts';
import type { Batch, EvaluatedVideo, Objective, PredictionContext } from '../objective.ts';
import { addSegmentTargets, decodeSegments, targetChannels } from './targets.ts';

/** The confidence threshold of a model that stores none. */
const defaultConfidenceThreshold = 0.3;
/** Temporal IoU thresholds from 0.3 to 0.75. Published benchmarks use every second one: 0.3, 0.4 … 0.7. */
const iouThresholds: readonly number[] = Array.from({ length: 10 }, (_, i) => (30 + 5 * i) / 100);

export const actionDetection: Objective<Boxes> = {
  labels: 'moments',
  losses: {
    focalMoments: z
      .strictObject({ gamma: notNegative('Focal-loss gamma. Higher values down-weight easy examples.').default(2) })
      .describe('Focal loss for the class at each time step, plus temporal IoU loss for action segments.'),
  },
  metrics: {
    momentMap: { title: 'mAP', about: 'mean over IoU 0.3 to 0.7', better: 'more', shown: 'percent' },
    map50: { title: 'mAP50', better: 'more', shown: 'percent' },
  },
  output: ({ names }) => [{ kind: 'convolution', filters: names.length + 2, size: 1, activation: 'linear' }],
  grid: {
    stride: 1,
    microBatch: 2,
    layers: spatialHeadLayers,
    // Temporally annotated datasets are small, so a larger head overfits.
    head: () =>
      [1, 5, 5].flatMap((size): HeadChoice[] => [
        { convolution: { filters: 64, size, activation: 'relu' } },
        { dropout: { rate: 0.3 } },
      ]),
  },
  // Confident segments that start slightly early raise the loss long before mAP drops.
  plateau: { metric: 'momentMap', patience: 15 },
  learning: {
    outputActivation: () => 'linear',
    targetSize: ({ outputs, grid }) => targetChannels(outputs - 2) * gridOf(grid).width,
    addTarget: (row, label, { grid }) => addSegmentTargets(row, label, grid as GridSize),
    losses: (ops, batch, { gamma = 2 }) => actionDetectionLosses(ops, batch, Number(gamma)),
  },
  evaluation: detectionEvaluation({
    noun: 'action',
    ...boxIouMatching({ edges: 2, decode: decodeSegments, iouThresholds }),
    defaultConfidenceThreshold,
    shrinksThreshold: true,
    matchVideo,
    averaged,
    metrics: (precisions) => ({
      momentMap: meanOf(precisions.flatMap(averaged)),
      map50: meanOf(precisions.map((one) => one[iouThresholds.indexOf(0.5)] as number)),
    }),
  }),
  predictions: {
    output: 'the class logits at each time step, and the distances to the start and end of the action',
    headings: [
      ['action', ''],
      ['score', ''],
    ],
    format(sample, outputs, names, context) {
      requireFiniteOutputs(sample, outputs);
      const found = predictedSegments(outputs, context as PredictionContext).map(({ label, score, start, end }) => {
        return { class: names[label] as string, score, start, end };
      });
      const hidden =
        found.length === 0 ? predictedSegments(outputs, { ...(context as PredictionContext), scoreMin: 0 }) : [];
      return {
        ...(hidden.length > 0 && { bestScore: hidden.reduce((best, { score }) => Math.max(best, score), 0) }),
        fields: { moments: found },
        moments: found,
        shown: found.map((one) => {
          const when = `${timeText(one.start)} to ${timeText(one.end)}`;
          return [`${when} ${one.class}`, one.score.toFixed(2)] as const;
        }),
      };
    },
  },
};

function averaged(precisions: readonly number[]): number[] {
  return precisions.filter((_, index) => index % 2 === 0);
}

function matchVideo(
  { outputs, seconds, windows, windowSeconds, segments, rows }: EvaluatedVideo,
  model: OutputSpec,
): Omit<SampleMatches, 'shown'> {
  const found = predictedSegments(outputs, {
    ...model,
    grid: { width: outputs.length / model.outputs, height: 1 },
    size: { width: seconds, height: 1 },
    placement: { width: windows * windowSeconds, height: 1, map: identityAffine },
    scoreMin: 0,
  });
  const boxes = found.map(({ label, score, start, end }) => {
    return { label, score, edges: [start, 0, end, 1] as const, isIgnored: false };
  });
  return {
    classes: matchPredictedBoxes(boxes, segments, { at: iouThresholds, limit: detectionsMax * rows.length }),
    predicted: () => matchPredictedBoxes(boxes, segments),
  };
}

/**
 * Returns the segments above the confidence threshold, in seconds and sorted by start. They are clipped because the
 * last window may extend past the end of the video.
 */
function predictedSegments(
  outputs: Float32Array,
  { grid, size, placement, scoreMin = defaultConfidenceThreshold }: PredictionContext,
) {
  const seconds = (share: number): number => Math.round(100 * Math.min(size.width, share * placement.width)) / 100;
  return decodeSegments(outputs, gridOf(grid))
    .filter(({ score }) => score >= scoreMin)
    .map(({ label, score, box: [start, , length] }) => {
      return { label, score, start: seconds(start), end: seconds(start + length) };
    })
    .filter(({ start, end }) => start < end)
    .sort((a, b) => a.start - b.start || b.score - a.score);
}

/**
 * Temporal action detection losses: classification of each time step, and regression of segment boundaries. Sigmoid
 * focal loss for classes (Lin et al., ICCV 2017), plus 1 - temporal IoU for segments.
 */
function actionDetectionLosses(ops: Ops, { outputs, targets: flat }: Batch, gamma: number): tf.Tensor {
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

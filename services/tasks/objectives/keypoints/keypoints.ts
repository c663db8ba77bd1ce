// Keypoint detection (pose estimation): detects objects and a fixed set of keypoints for each, such as body joints.

import type { Boxes, Pose } from '@thaw/common/labels/label.ts';
import { spatialHeadLayers, threeConvolutions } from '../convolutional-head.ts';
import { gridOf } from '../grid-of.ts';
import { boxMetrics } from '../object-detection/average-precision.ts';
import { detectionEvaluation } from '../object-detection/evaluation.ts';
import { matchInOriginalImage, splitBatch, wholeTargetSize } from '../object-detection/extra-channels.ts';
import { focalBoxes } from '../object-detection/losses.ts';
import { defaultConfidenceThreshold, objectPredictions } from '../object-detection/predictions.ts';
import type { Objective } from '../objective.ts';
import { decodeKeypoints } from './decode-keypoints.ts';
import { countKeypoints, keypointTable, oksMeasure } from './oks.ts';
import { keypointPythonCode } from './python-code.ts';
import { addKeypointTargets, keypointChannels, keypointLosses, skeletonOf } from './targets.ts';

const objectEvaluation = detectionEvaluation({
  noun: 'object',
  edges: 4,
  iou50Index: 0,
  defaultConfidenceThreshold,
  match(evaluated, model, part) {
    const skeleton = skeletonOf(model.skeleton);
    const matches = matchInOriginalImage(evaluated, model, { find: decodeKeypoints, measure: oksMeasure(skeleton) });
    countKeypoints(part, matches, skeleton, model.confidenceThreshold);
    return matches;
  },
  metrics(precisions) {
    const { map, map50 } = boxMetrics(precisions);
    return { keypointMap50: map50, keypointMap: map };
  },
});

export const keypoints: Objective<Boxes> = {
  labels: 'points',
  losses: { focalBoxes },
  metrics: {
    keypointMap50: { title: 'keypoint mAP50', about: 'at OKS 0.5', better: 'more', shown: 'percent' },
    keypointMap: { title: 'keypoint mAP', about: 'mean over OKS 0.5 to 0.95', better: 'more', shown: 'percent' },
  },
  output({ names, skeleton }) {
    const filters = names.length + 4 + keypointChannels(skeleton).outputs;
    return [{ kind: 'convolution', filters, size: 1, activation: 'linear', skeleton: skeletonOf(skeleton) }];
  },
  grid: { stride: 16, microBatch: 2, layers: spatialHeadLayers, head: () => threeConvolutions },
  learning: {
    outputActivation: () => 'linear',
    targetSize: (model) => wholeTargetSize(model, keypointChannels(model.skeleton)),
    addTarget: (row, label, { grid, skeleton }) => addKeypointTargets(row, label, gridOf(grid), skeletonOf(skeleton)),
    losses(ops, batch, { gamma = 2 }) {
      const split = splitBatch(ops, batch, keypointChannels(batch.skeleton), Number(gamma));
      return ops.add(split.ofBoxes, keypointLosses(ops, split, Number(gamma)));
    },
  },
  evaluation: {
    ...objectEvaluation,
    details(sums, tested) {
      const { tables = [], ...others } = objectEvaluation.details(sums, tested);
      return { ...others, tables: tested.skeleton ? [...tables, keypointTable(sums, tested.skeleton)] : tables };
    },
  },
  predictions: {
    output:
      'a grid over the image. Each cell has the class logits, the distances to the four box edges, and for each ' +
      'keypoint a regressed position, a heatmap logit and an offset',
    code: keypointPythonCode,
    ...objectPredictions(decodeKeypoints, ({ pose }, { skeleton }) => {
      const { names } = skeletonOf(skeleton);
      return { points: (pose as Pose).points.map(([x, y, score], point) => ({ name: names[point], x, y, score })) };
    }),
  },
};

// Object detection: predicts a class and a bounding box for each object in an image.

import { spatialHeadLayers, threeConvolutions } from '../convolutional-head.ts';
import { gridOf } from '../grid-of.ts';
import type { Boxes } from '../label.ts';
import type { GridSize, Objective, PredictionContext } from '../objective.ts';
import { boxMetrics } from './average-precision.ts';
import { boxIouMatching } from './detection-task.ts';
import { detectionEvaluation } from './evaluation.ts';
import { addBoxTargets, decodeObjects, targetChannels } from './fcos.ts';
import { detectionLosses, focalBoxes } from './losses.ts';
import { iouThresholds } from './match-boxes.ts';
import { decodeBoxes, defaultConfidenceThreshold, objectPredictions } from './predictions.ts';
import { boxPythonCode } from './python-code.ts';
import { suggestBoxes } from './suggest-boxes.ts';

export const objectDetection: Objective<Boxes> = {
  labels: 'boxes',
  losses: { focalBoxes },
  metrics: {
    map50: { title: 'mAP50', better: 'more', shown: 'percent' },
    map: { title: 'mAP', better: 'more', shown: 'percent' },
  },
  output: ({ names }) => [{ kind: 'convolution', filters: names.length + 4, size: 1, activation: 'linear' }],
  grid: { stride: 16, microBatch: 2, layers: spatialHeadLayers, head: () => threeConvolutions },
  learning: {
    outputActivation: () => 'linear',
    targetSize: ({ outputs, grid }) => targetChannels(outputs - 4) * gridOf(grid).height * gridOf(grid).width,
    addTarget: (row, label, { grid }) => void addBoxTargets(row, label, grid as GridSize),
    losses: (ops, batch, { gamma = 2 }) => detectionLosses(ops, batch, Number(gamma)),
  },
  evaluation: detectionEvaluation({
    noun: 'object',
    ...boxIouMatching({ edges: 4, decode: decodeObjects, iouThresholds }),
    defaultConfidenceThreshold,
    metrics: boxMetrics,
  }),
  predictions: {
    output: 'a grid over the image. Each cell has the class logits and the distances to the four box edges',
    code: boxPythonCode,
    ...objectPredictions(decodeBoxes),
    suggest: (outputs, names, context) => suggestBoxes(outputs, names, context as PredictionContext),
  },
};

// Object detection: predicts a class and a bounding box for each object in an image.

import type { Boxes } from '@thaw/common/labels/label.ts';
import type { GridSize } from '@thaw/graph/output-spec.ts';
import { spatialHeadLayers, threeConvolutions } from '../convolutional-head.ts';
import { gridOf } from '../grid-of.ts';
import type { Objective, PredictionContext } from '../objective.ts';
import { maxUncertainty, type Suggestion } from '../suggestion.ts';
import { boxMetrics } from './average-precision.ts';
import { decodeDetections } from './decode-detections.ts';
import { boxIouMatching } from './detection-task.ts';
import { detectionEvaluation } from './evaluation.ts';
import { addBalancedBoxTargets, addBoxTargets, targetChannels } from './fcos.ts';
import { detectionLosses, focalBoxes, qualityBoxes, qualityLosses } from './losses.ts';
import { iouThresholds } from './match-boxes.ts';
import { decodeBoxes, defaultConfidenceThreshold, objectPredictions } from './predictions.ts';
import { boxPythonCode, queryPythonCode, votingPythonCode } from './python-code.ts';
import { setLosses, setPrediction, writeSetTargets } from './set-prediction/set-loss.ts';

export const objectDetection: Objective<Boxes> = {
  labels: 'boxes',
  losses: { focalBoxes, qualityBoxes, setPrediction },
  metrics: {
    map50: { title: 'mAP50', better: 'more', shown: 'percent' },
    map: { title: 'mAP', better: 'more', shown: 'percent' },
  },
  output({ names }, { kind }) {
    if (kind === 'setPrediction') return [{ kind: 'queryHeads', classes: names.length }];
    const layer = { kind: 'convolution', filters: names.length + 4, size: 1, activation: 'linear' } as const;
    // Distances are exponentials of the outputs, so large initial weights would give boxes with almost no gradient.
    return [kind === 'qualityBoxes' ? { ...layer, deviation: 0.01, decoding: 'voting' } : layer];
  },
  grid: { stride: 16, microBatch: 2, layers: spatialHeadLayers, head: () => threeConvolutions },
  learning: {
    outputActivation: () => 'linear',
    targetSize: ({ outputs, grid }) => targetChannels(outputs - 4) * gridOf(grid).height * gridOf(grid).width,
    addTarget(row, label, { grid, loss }) {
      const add = loss?.kind === 'qualityBoxes' ? addBalancedBoxTargets : addBoxTargets;
      add(row, label, grid as GridSize);
    },
    matcher(loss, { outputs, grid }) {
      if (loss.kind !== 'setPrediction') return null;
      const queries = gridOf(grid).width;
      return { targetSize: queries * (outputs + 1), write: (samples) => writeSetTargets(samples, queries, loss) };
    },
    losses(ops, batch, loss) {
      if (loss.kind === 'setPrediction') return setLosses(ops, batch, loss);
      if (loss.kind === 'qualityBoxes') return qualityLosses(ops, batch, Number(loss.giou));
      return detectionLosses(ops, batch, Number(loss.gamma ?? 2));
    },
  },
  evaluation: detectionEvaluation({
    noun: 'object',
    ...boxIouMatching({ edges: 4, decode: decodeDetections, iouThresholds }),
    defaultConfidenceThreshold,
    metrics: boxMetrics,
  }),
  predictions: {
    output: 'a grid over the image. Each cell has the class logits and the distances to the four box edges',
    code: boxPythonCode,
    byLoss: {
      qualityBoxes: { code: votingPythonCode },
      setPrediction: {
        output: 'one row per object query: the class logits, a "no object" logit, and the center and size of a box',
        code: queryPythonCode,
      },
    },
    ...objectPredictions(decodeBoxes),
    suggest: (outputs, names, context) => suggestBoxes(outputs, names, context as PredictionContext),
  },
};

/**
 * Pre-annotates bounding boxes for active learning. A box is most uncertain at the confidence threshold, so an image's
 * uncertainty is that of the box closest to the threshold.
 */
function suggestBoxes(outputs: Float32Array, names: readonly string[], context: PredictionContext): Suggestion {
  const threshold = context.scoreMin ?? defaultConfidenceThreshold;
  const all = decodeBoxes(outputs, context, 0);
  const boxes = all
    .filter(({ score }) => score >= threshold)
    .map(({ label, score, edges }) => ({ name: names[label] as string, score, edges }));
  const uncertainties = all.map(({ score }) =>
    score < threshold ? score / threshold : (1 - score) / Math.max(1 - threshold, Number.EPSILON),
  );
  return { doubt: maxUncertainty(uncertainties), label: { kind: 'boxes', ...context.size, boxes } };
}

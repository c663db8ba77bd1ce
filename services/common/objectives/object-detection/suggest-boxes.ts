// Pre-annotates bounding boxes for active learning. A box is most uncertain at the confidence threshold, so an image's
// uncertainty is that of the box closest to the threshold.

import type { PredictionContext } from '../objective.ts';
import { maxUncertainty, type Suggestion } from '../suggestion.ts';
import { decodeBoxes, defaultConfidenceThreshold } from './predictions.ts';

export function suggestBoxes(outputs: Float32Array, names: readonly string[], context: PredictionContext): Suggestion {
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

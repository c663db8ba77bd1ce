// Pre-annotates bounding boxes for active learning. A box is most uncertain at the confidence threshold, so an image's
// uncertainty is that of the box closest to the threshold.

import type { Seen } from '../objective.ts';
import { largestDoubt, type Suggestion } from '../suggestion.ts';
import { foundBoxes, shownMin } from './found-boxes.ts';

export function suggestBoxes(outputs: Float32Array, names: readonly string[], seen: Seen): Suggestion {
  const shownFrom = seen.scoreMin ?? shownMin;
  const all = foundBoxes(outputs, seen, 0);
  const boxes = all
    .filter(({ score }) => score >= shownFrom)
    .map(({ label, score, edges }) => ({ name: names[label] as string, score, edges }));
  const doubts = all.map(({ score }) =>
    score < shownFrom ? score / shownFrom : (1 - score) / Math.max(1 - shownFrom, Number.EPSILON),
  );
  return { doubt: largestDoubt(doubts), label: { kind: 'boxes', ...seen.size, boxes } };
}

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { classification } from './classification/classification.ts';
import { objectDetection } from './object-detection/object-detection.ts';
import type { Objective, PredictionContext } from './objective.ts';
import { regression } from './regression/regression.ts';
import { semanticSegmentation } from './semantic-segmentation/semantic-segmentation.ts';
import { tokenClassification } from './token-classification/token-classification.ts';

const unmoved = { width: 32, height: 16, map: { xx: 1, xy: 0, yx: 0, yy: 1, left: 0, top: 0 } };
const seen: PredictionContext = {
  scale: { scale: 1, offset: 0 },
  outputs: 5,
  grid: { height: 1, width: 2 },
  size: { width: 32, height: 16 },
  placement: unmoved,
};

/** Returns the names of the outputs, ordered by uncertainty. */
function inOrder(
  objective: Pick<Objective, 'predictions'>,
  names: string[],
  all: Record<string, number[]>,
  about = seen,
) {
  const doubtOf = (outputs: number[]): number =>
    objective.predictions.suggest?.(Float32Array.from(outputs), names, about).doubt ?? Number.NaN;
  return Object.keys(all).toSorted((a, b) => doubtOf(all[b] as number[]) - doubtOf(all[a] as number[]));
}

test('classification uncertainty depends on the top-two margin, not on the top probability', () => {
  const all = { sure: [0.9, 0.05, 0.05], even: [0.5, 0.49, 0.01], spread: [0.4, 0.3, 0.3] };
  assert.deepEqual(inOrder(classification, ['a', 'b', 'c'], all), ['even', 'spread', 'sure']);
});

test('an image with a borderline detection ranks as more uncertain than one with only confident detections', () => {
  // The score of a logit is shifted. The boxes are small, so that none covers another.
  const placed = (...logits: number[]): number[] => logits.flatMap((logit) => [logit, -3, -3, -3, -3]);
  const label = objectDetection.predictions.suggest?.(Float32Array.from(placed(4, -20)), ['a'], {
    ...seen,
    scoreMin: 0,
  }).label;
  const scoreMin = label?.kind === 'boxes' ? label.boxes[0]?.score : undefined;
  const all = { nothing: placed(-20, -20), sure: placed(12, 12), near: placed(4, 12) };
  assert.deepEqual(inOrder(objectDetection, ['a'], all, { ...seen, scoreMin }), ['near', 'sure', 'nothing']);
});

test('for label suggestions, an NER text is as uncertain as its least certain word', () => {
  const words = [0, 1].map((token) => ({ text: 'x', start: 2 * token, end: 2 * token + 1, token }));
  const about = { ...seen, words };
  const all = { sure: [0.9, 0.05, 0.05, 0.9, 0.05, 0.05], one: [1, 0, 0, 0.4, 0.5, 0.1] };
  assert.deepEqual(inOrder(tokenClassification, ['O', 'B-X', 'I-X'], all, about), ['one', 'sure']);
});

test("for label suggestions, an image's segmentation uncertainty is averaged over the whole image", () => {
  const all = { sure: [0.9, 0.1, 0.9, 0.1], one: [0.5, 0.5, 1, 0], both: [0.6, 0.4, 0.4, 0.6] };
  assert.deepEqual(inOrder(semanticSegmentation, ['a', 'b'], all, { ...seen, outputs: 2 }), ['both', 'one', 'sure']);
});

test('the regression task does not support label suggestions', () => {
  assert.equal(regression.predictions.suggest, undefined);
});

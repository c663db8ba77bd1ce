// Decodes the object queries of a set-prediction detector. Each query predicts at most one object.

import type { DetectedObject } from '../fcos.ts';
import type { Box } from '../match-boxes.ts';

export interface Query {
  /** The probability of each class, without "no object". */
  readonly scores: readonly number[];
  /** The normalized box, which may extend beyond the image. */
  readonly box: Box;
}

/** Reads an output of shape [count, classes + 5], as addQueryHeads() defines it. */
export function queriesOf(output: Float32Array, count: number): Query[] {
  const channels = output.length / count;
  return Array.from({ length: count }, (_, index) => {
    const row = output.subarray(index * channels, (index + 1) * channels);
    const logits = row.subarray(0, -4);
    const largest = Math.max(...logits);
    const odds = Array.from(logits, (logit) => Math.exp(logit - largest));
    const total = odds.reduce((sum, one) => sum + one, 0);
    const [x = 0, y = 0, width = 0, height = 0] = row.subarray(-4);
    return { scores: odds.slice(0, -1).map((one) => one / total), box: [x - width / 2, y - height / 2, width, height] };
  });
}

/** Returns each query's most likely class and its box, clipped to the image, in descending confidence. */
export function decodeQueries(output: Float32Array, count: number): DetectedObject[] {
  return queriesOf(output, count)
    .map(({ scores, box: [x, y, width, height] }): DetectedObject => {
      const score = Math.max(...scores);
      const [left, top] = [Math.max(0, x), Math.max(0, y)];
      const box = [left, top, Math.min(1, x + width) - left, Math.min(1, y + height) - top] as const;
      return { label: scores.indexOf(score), score: Math.fround(score), box };
    })
    .filter(({ score }) => score > 0)
    .sort((a, b) => b.score - a.score);
}

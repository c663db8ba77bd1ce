// Tunes each label's decision threshold to maximize F1 on the validation set. A rare label's threshold would be noise,
// so it uses the best threshold for all labels pooled.

import type { OutputSpec } from '@thaw/graph/output-spec.ts';
import type { EvaluationSums } from '../../evaluation/evaluation-sums.ts';
import { type LabelScores, scoresOf } from './scores.ts';

/** Minimum number of positives, and of negatives, for a label to get its own threshold. */
const samplesMin = 5;

/** The threshold of each label, in the order of the outputs. */
export function tuneThresholds({ counts }: Pick<EvaluationSums, 'counts'>, { outputs }: OutputSpec): readonly number[] {
  const labels = Array.from({ length: outputs }, (_, label) => label);
  let sharedThreshold: number | undefined;
  return labels.map((label) => {
    const scores = scoresOf(counts, label);
    if (Math.min(scores.support, scores.others) >= samplesMin) return bestThreshold(scores);
    sharedThreshold ??= bestThreshold(scoresOf(counts, ...labels));
    return sharedThreshold;
  });
}

/** Returns the threshold with the best F1, preferring the highest on a tie. Returns 0.5 without positives. */
function bestThreshold({ support, cuts }: LabelScores): number {
  let [bestF1, high, low, isBest] = [0, 0, 0, false];
  for (const { probability, right, wrong } of cuts) {
    if (isBest) low = probability;
    const f1 = (2 * right) / (support + right + wrong);
    isBest = f1 > bestF1;
    if (isBest) [bestF1, high, low] = [f1, probability, 0];
  }
  return bestF1 === 0 ? 0.5 : shortBetween(low, high);
}

/** Returns the shortest decimal near the midpoint of (`low`, `high`]. */
function shortBetween(low: number, high: number): number {
  const middle = (low + high) / 2;
  for (let digits = 2; digits < 17; digits++) {
    const short = Number(middle.toPrecision(digits));
    if (short > low && short <= high) return short;
  }
  return high;
}

// Chooses for each label the probability from which on it counts as there: the one with the best F1 on the validation
// set. A label that few samples have would get a threshold by chance, so it takes the one that is best for all labels
// together.

import type { EvaluationSums } from '../../evaluation/evaluation-sums.ts';
import type { Outputs } from '../objective.ts';
import { type LabelScores, scoresOf } from './scores.ts';

/** Fewest samples with a label, and without it, that give it a threshold of its own. */
const samplesMin = 5;

/** The threshold of each label, in the order of the outputs. */
export function chosenThresholds({ counts }: Pick<EvaluationSums, 'counts'>, { outputs }: Outputs): readonly number[] {
  const labels = Array.from({ length: outputs }, (_, label) => label);
  let common: number | undefined;
  return labels.map((label) => {
    const scores = scoresOf(counts, label);
    if (Math.min(scores.support, scores.others) >= samplesMin) return bestThreshold(scores);
    common ??= bestThreshold(scoresOf(counts, ...labels));
    return common;
  });
}

/** The threshold with the best F1; of equally good ones the highest. One half where nobody has the label. */
function bestThreshold({ support, cuts }: LabelScores): number {
  let [most, high, low, isBest] = [0, 0, 0, false];
  for (const { probability, right, wrong } of cuts) {
    if (isBest) low = probability;
    const f1 = (2 * right) / (support + right + wrong);
    isBest = f1 > most;
    if (isBest) [most, high, low] = [f1, probability, 0];
  }
  return most === 0 ? 0.5 : shortBetween(low, high);
}

/** The shortest number near the middle that is above `low` and at most `high`. */
function shortBetween(low: number, high: number): number {
  const middle = (low + high) / 2;
  for (let digits = 2; digits < 17; digits++) {
    const short = Number(middle.toPrecision(digits));
    if (short > low && short <= high) return short;
  }
  return high;
}

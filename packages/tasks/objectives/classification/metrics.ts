// Computes classification metrics from the named totals that trainers accumulate (tally.ts).

import { fixedPointScale } from '@thaw/common/wire/frames/announcement.ts';
import type { EvaluationSums } from '../../evaluation/evaluation-sums.ts';
import { meanOf } from '../../evaluation/mean.ts';
import type { ClassifierMetrics, ClassMetrics, Retention } from '../../evaluation/measurements.ts';
import { type SparseCounts, totalOf } from '../../evaluation/sparse-counts.ts';
import { noCounts } from '../../evaluation/totals.ts';
import { macroAuc } from './score-bins.ts';

/** Minimum number of classes for top-5 accuracy, which is trivially perfect with fewer. */
const topFiveClassesMin = 6;

export function metricsOf({ sums, counts, count }: EvaluationSums, classes: number): ClassifierMetrics {
  const confusion = counts.confusion ?? noCounts;
  const { positiveScores: positives = noCounts, negativeScores: negatives = noCounts } = counts;
  const perSample = (name: string): number => ratio((sums[name] ?? 0) / fixedPointScale, count);
  return {
    loss: perSample('loss'),
    ...confusionMetrics(confusion, classes, count),
    auc: macroAuc({ positives, negatives }, classes),
    ...(classes >= topFiveClassesMin && { top5: perSample('topFive') }),
    count,
  };
}

/** Returns the metrics that need only the confusion matrix of `count` samples. */
export function confusionMetrics(
  confusion: SparseCounts,
  classes: number,
  count = totalOf(confusion),
): Pick<Required<ClassifierMetrics>, 'accuracy' | 'balancedAccuracy' | 'macroF1'> {
  const perClass = perClassMetrics(confusion, classes);
  const correct = confusion.counts.reduce(
    (sum, samples, i) => (isHit(confusion.cells[i] as number, classes) ? sum + samples : sum),
    0,
  );
  return {
    accuracy: ratio(correct, count),
    balancedAccuracy: meanOf(perClass.flatMap(({ support, recall }) => (support > 0 ? [recall] : []))),
    macroF1: meanOf(perClass.flatMap(({ support, predicted, f1 }) => (support + predicted > 0 ? [f1] : []))),
  };
}

/** Returns the cross-entropy at each requested temperature, summed over the samples in fixed point. */
export function crossEntropies({ sums }: EvaluationSums, temperatures: readonly number[]): number[] {
  return temperatures.map((_, i) => sums[`crossEntropy${i}`] ?? 0);
}

/** Returns the performance on the previous task, and its drop since the start of the job. */
export function retentionOf(before: ClassifierMetrics, { accuracy, loss }: ClassifierMetrics): Retention {
  return { accuracy, loss, drop: before.accuracy - accuracy };
}

function isHit(cell: number, classes: number): boolean {
  return Math.floor(cell / classes) === cell % classes;
}

/** Precision, recall and F1 of each class. Ratios without a denominator are 0. */
export function perClassMetrics({ cells, counts }: SparseCounts, classes: number): readonly Required<ClassMetrics>[] {
  const zeros = (): number[] => new Array<number>(classes).fill(0);
  const [predicted, support, truePositives] = [zeros(), zeros(), zeros()];
  for (const [i, cell] of cells.entries()) {
    const [truth, guess, samples] = [Math.floor(cell / classes), cell % classes, counts[i] as number];
    support[truth] = (support[truth] as number) + samples;
    predicted[guess] = (predicted[guess] as number) + samples;
    if (truth === guess) truePositives[truth] = samples;
  }
  return support.map((total, i) => {
    const hits = truePositives[i] as number;
    const guesses = predicted[i] as number;
    return {
      precision: ratio(hits, guesses),
      recall: ratio(hits, total),
      f1: ratio(2 * hits, guesses + total),
      support: total,
      predicted: guesses,
    };
  });
}

function ratio(numerator: number, denominator: number): number {
  return denominator === 0 ? 0 : numerator / denominator;
}

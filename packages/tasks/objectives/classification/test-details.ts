// Builds a classifier's test details for report.json: per-class metrics, confusion matrix, calibration and worst
// errors.

import { type SplitName, splitNames } from '@thaw/common/data/manifest.ts';
import type { EvaluationSums } from '../../evaluation/evaluation-sums.ts';
import { matrixOf, type SparseCounts } from '../../evaluation/sparse-counts.ts';
import type {
  ConfusedPair,
  Confusion,
  ReportedClass,
  TestDetails,
  TrivialBaseline,
} from '../../evaluation/test-details.ts';
import { noCounts } from '../../evaluation/totals.ts';
import type { TestedSamples } from '../objective.ts';
import { calibrationOf, worstMistakes } from './calibration-and-mistakes.ts';
import { perClassMetrics } from './metrics.ts';
import { unknownDetails } from './unknown.ts';

/**
 * Maximum number of classes for the dense matrix. A larger one is mostly zeros, and takes a gigabyte at 10,000 classes.
 */
export const matrixClassesMax = 200;
export const confusedPairsMax = 20_000;

export function classDetails(sums: EvaluationSums, tested: TestedSamples): TestDetails {
  const { names, ids, samples, confidenceThreshold } = tested;
  const { confusion = noCounts } = sums.counts;
  return {
    perClass: perClassMetrics(confusion, names.length).map((classStats, label) => ({
      class: names[label] as string,
      ...classStats,
      ...samplesOf(samples, label),
    })),
    ...confusionOf(confusion, names),
    classes: names,
    calibration: calibrationOf(sums, 'confidence'),
    ...unknownDetails(sums, confidenceThreshold),
    worstMistakes: worstMistakes(sums).map(({ sample, truth, prediction, probability }) => ({
      id: ids.at(sample) ?? `sample ${sample}`,
      truth: names[truth] as string,
      prediction: names[prediction] as string,
      probability,
    })),
  };
}

/** Scores the test set's most frequent class. Undefined if it is the only one, which no model could beat. */
export function majorityBaseline(
  { counts, count }: EvaluationSums,
  { names }: TestedSamples,
): TrivialBaseline | undefined {
  const supports = perClassMetrics(counts.confusion ?? noCounts, names.length).map(({ support }) => support);
  const most = supports.reduce((a, b) => Math.max(a, b), 0);
  if (most === count) return undefined;
  return {
    predictor: `always predicting ${JSON.stringify(names[supports.indexOf(most)])}`,
    metric: 'accuracy',
    value: most / count,
  };
}

function samplesOf(all: TestedSamples['samples'], label: number): Pick<ReportedClass, 'samples'> {
  if (!all) return {};
  const counts = splitNames.map((set) => [set, all[set][label] ?? 0]);
  return { samples: Object.fromEntries(counts) as Record<SplitName, number> };
}

/** Makes the matrix and the pairs from counts, whose cells are truth * classes + prediction. */
export function confusionOf(counts: SparseCounts, classes: readonly string[]): Confusion {
  const size = classes.length;
  const totals = perClassMetrics(counts, size).map(({ support }) => support);
  const pairs = counts.cells.flatMap((cell, i): ConfusedPair[] => {
    const [truth, prediction, count] = [Math.floor(cell / size), cell % size, counts.counts[i] as number];
    if (truth === prediction) return [];
    const [from, to] = [classes[truth] as string, classes[prediction] as string];
    return [{ truth: from, prediction: to, count, share: count / (totals[truth] as number) }];
  });
  return {
    confusion: size <= matrixClassesMax ? matrixOf(counts, size) : [],
    confusedPairs: pairs.sort((a, b) => b.count - a.count).slice(0, confusedPairsMax),
  };
}

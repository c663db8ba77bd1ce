// Builds a classifier's test details for report.json: per-class metrics, confusion matrix, calibration and worst
// errors.

import { type SplitName, splitNames } from '@thaw/common/data/manifest.ts';
import type { EvaluationSums } from '../../evaluation/evaluation-sums.ts';
import type { ReportedClass, TestDetails, TrivialBaseline } from '../../evaluation/test-details.ts';
import { noCounts } from '../../evaluation/totals.ts';
import type { TestedSamples } from '../objective.ts';
import { calibrationOf, worstMistakes } from './calibration-and-mistakes.ts';
import { confusionOf } from './confused-pairs.ts';
import { perClassMetrics } from './metrics.ts';

export function classDetails(sums: EvaluationSums, { names, ids, samples }: TestedSamples): TestDetails {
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

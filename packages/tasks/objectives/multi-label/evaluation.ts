// Accumulates multi-label predictions, and computes average precision, micro-F1 and macro-F1.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { Tags } from '@thaw/common/labels/label.ts';
import { fixedPointScale } from '@thaw/common/wire/frames/announcement.ts';
import type { OutputSpec } from '@thaw/graph/output-spec.ts';
import type { Evaluated__Output } from '@thaw/proto/gen/thaw/v1/Evaluated.ts';
import { type EvaluationSums, problemInParts } from '../../evaluation/evaluation-sums.ts';
import { meanOf } from '../../evaluation/mean.ts';
import type { Metrics } from '../../evaluation/measurements.ts';
import { sparseProblem, totalOf } from '../../evaluation/sparse-counts.ts';
import type { TrivialBaseline } from '../../evaluation/test-details.ts';
import { noCounts } from '../../evaluation/totals.ts';
import type { Accumulator, EvaluationRequest, Expected } from '../objective.ts';
import { encodeRetainedPrediction } from './retained-predictions.ts';
import { namesOf, ScoreTally, scoreCells, scoresOf } from './scores.ts';
import { tuneThresholds } from './thresholds.ts';

export function multiLabelAccumulator({ outputs, isTest, samples }: EvaluationRequest): Accumulator<Tags> {
  const scores = new ScoreTally(outputs, samples);
  return {
    add(part, { sample, label: { tags }, loss, outputs: probabilities }) {
      const trueLabels = new Set(tags);
      for (const [label, probability] of probabilities.entries()) {
        if (!(probability >= 0 && probability <= 1))
          throw new ThawError('NonFinite', `the output for sample ${sample} is ${probability}`);
        scores.add(label, trueLabels.has(label), probability);
      }
      if (isTest) part.keep('mistakes', { sample, rank: loss, about: encodeRetainedPrediction(tags, probabilities) });
    },
    counts: () => scores.counts(),
  };
}

export function multiLabelProblem(evaluated: Evaluated__Output, { outputs, samples }: Expected): string | null {
  const { parts, counts } = evaluated;
  const partProblem = problemInParts(evaluated, samples);
  if (partProblem) return partProblem;
  const count = parts.reduce((sum, part) => sum + part.count, 0);
  for (let label = 0; label < outputs; label++) {
    const both = namesOf(label).map((name) => counts[name] ?? noCounts);
    const problem = both.map((one) => sparseProblem(one, scoreCells)).find((one) => one !== null);
    if (problem) return `reported scores of label ${label} with ${problem}`;
    const found = both.reduce((sum, one) => sum + totalOf(one), 0);
    if (found !== count) return `reported ${found} scores of label ${label}; expected ${count}, one per sample`;
  }
  return null;
}

/** One label's counts at its threshold, and its ranking quality. */
export interface LabelMetrics {
  readonly threshold: number;
  /** The number of samples that have the label; `predicted` counts those predicted to have it. */
  readonly support: number;
  readonly predicted: number;
  /** The number of true positives. */
  readonly right: number;
  /** Average precision, as in scikit-learn: precision weighted by the increase in recall. NaN without positives. */
  readonly averagePrecision: number;
}

/** Returns each label's metrics. If the model has no thresholds yet, they are tuned on the same samples. */
export function labelMetrics(sums: Pick<EvaluationSums, 'counts'>, model: OutputSpec): readonly LabelMetrics[] {
  const thresholds = model.thresholds ?? tuneThresholds(sums, model);
  return thresholds.map((threshold, label) => {
    const { support, cuts } = scoresOf(sums.counts, label);
    let [predicted, hits, before, precision] = [0, 0, 0, 0];
    for (const { probability, right, wrong } of cuts) {
      if (probability >= threshold) [predicted, hits] = [right + wrong, right];
      precision += ((right - before) * right) / (right + wrong);
      before = right;
    }
    return { threshold, support, predicted, right: hits, averagePrecision: precision / support };
  });
}

/** Returns the F1 of one label or of summed counts. NaN if there are no actual or predicted positives. */
export function f1Of({ right, support, predicted }: Pick<LabelMetrics, 'right' | 'support' | 'predicted'>): number {
  return (2 * right) / (support + predicted);
}

export function multiLabelMetrics(sums: EvaluationSums, model: OutputSpec): Metrics {
  const metrics = labelMetrics(sums, model);
  const sumOverLabels = (of: 'right' | 'support' | 'predicted'): number =>
    metrics.reduce((sum, one) => sum + one[of], 0);
  return {
    loss: sums.count === 0 ? 0 : (sums.sums.loss ?? 0) / fixedPointScale / sums.count,
    averagePrecision: nanMean(metrics.map((one) => one.averagePrecision)),
    microF1: nanMean([
      f1Of({ right: sumOverLabels('right'), support: sumOverLabels('support'), predicted: sumOverLabels('predicted') }),
    ]),
    macroF1: nanMean(metrics.map(f1Of)),
    count: sums.count,
  };
}

/** The average precision of a constant score is the label's prevalence. */
export function prevalenceBaseline(sums: EvaluationSums, model: OutputSpec): TrivialBaseline {
  const prevalences = labelMetrics(sums, model).flatMap(({ support }) => (support > 0 ? [support / sums.count] : []));
  return { predictor: 'a constant prediction', metric: 'averagePrecision', value: nanMean(prevalences) };
}

/** Returns the mean of the non-NaN values, or 0 if there are none. */
function nanMean(values: readonly number[]): number {
  return meanOf(values.filter((value) => !Number.isNaN(value)));
}

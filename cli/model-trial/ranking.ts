// Ranks models by their metric, marks those that do not differ significantly from the best, and recommends one. Pure.

import { spreadOf } from '@thaw/sweep/tested-metrics.ts';
import { studentT } from '@thaw/tasks/objectives/confidence-intervals.ts';
import { isLowerBetter } from '@thaw/tasks/tasks.ts';

export interface MeasuredModel {
  readonly source: string;
  /** The metric of each fold. All models use the same folds. */
  readonly figures: readonly number[];
  /** Forward-pass time per sample, excluding data loading. */
  readonly sampleSeconds: number;
  /** Parameter count of the backbone. */
  readonly parameters: number;
  /** How many samples were not in the feature cache. */
  readonly computed: number;
  /** Number of unreadable samples, which are excluded from the metrics. */
  readonly badSamples: number;
}

export interface RankedModel extends MeasuredModel {
  readonly mean: number;
  /** Standard deviation of the metric over the folds. */
  readonly deviation: number;
  /** Whether the difference from the best model is not statistically significant. */
  readonly isLikeBest: boolean;
}

export interface Ranking {
  /** The models, best first. */
  readonly networks: readonly RankedModel[];
  /** The source of the recommended model. */
  readonly recommended: string;
}

/** Minimum speedup over the best model for another one to be recommended. */
const speedupMin = 1.5;

/**
 * Ranks one or more models. A faster model is recommended only if it is not significantly worse and also within one
 * standard error of the best, because the t-test has little power on few samples.
 */
export function ranked(measured: readonly MeasuredModel[], metric: string): Ranking {
  const sign = isLowerBetter(metric) ? -1 : 1;
  const ordered = measured
    .map((model) => ({ ...model, ...spreadOf(model.figures) }))
    .sort((a, b) => sign * (b.mean - a.mean) || a.parameters - b.parameters);
  const best = ordered[0] as (typeof ordered)[number];
  const rankedModels = ordered.map((model) => ({ ...model, isLikeBest: !differ(model.figures, best.figures) }));
  const standardError = best.deviation / Math.sqrt(best.figures.length);
  const [quickest = best] = rankedModels
    .filter(({ isLikeBest, mean }) => isLikeBest && Math.abs(mean - best.mean) <= standardError)
    .filter(({ sampleSeconds }) => speedupMin * sampleSeconds <= best.sampleSeconds)
    .sort((a, b) => a.sampleSeconds - b.sampleSeconds);
  return { networks: rankedModels, recommended: quickest.source };
}

/** Whether a paired t-test over the folds finds a significant difference. */
function differ(scores: readonly number[], others: readonly number[]): boolean {
  const { mean, deviation } = spreadOf(scores.map((score, fold) => score - (others[fold] as number)));
  return Math.abs(mean) > (studentT(scores.length - 1) * deviation) / Math.sqrt(scores.length);
}

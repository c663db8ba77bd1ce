// Scores a model's frozen features with a linear probe: one metric value per fold.

import type { JobSpec } from '@thaw/job/schema/job.ts';
import { sparseOfMap } from '@thaw/tasks/evaluation/sparse-counts.ts';
import { argmax } from '@thaw/tasks/objectives/classification/argmax.ts';
import { confusionMetrics } from '@thaw/tasks/objectives/classification/metrics.ts';
import { outOfFoldPredictions } from '@thaw/tasks/probes/linear-probe.ts';
import { labelRulesOf } from '@thaw/tasks/tasks.ts';

export type ComparedMetric = 'accuracy' | 'balancedAccuracy' | 'macroF1' | 'mae';

export interface FeatureSample {
  readonly features: Float32Array;
  /** The class index or regression target. */
  readonly label: number;
  /** The sample's fold, from 1. */
  readonly fold: number;
}

export interface ScoringOptions {
  readonly metric: ComparedMetric;
  /** Number of classes; 0 for regression. */
  readonly classes: number;
  readonly folds: number;
}

/** Returns the metric for comparing models, or null if a linear probe does not support the task. */
export function comparedMetric({ task, output: { metric } }: Pick<JobSpec, 'task' | 'output'>): ComparedMetric | null {
  const { stored } = labelRulesOf(task);
  if (stored === 'number') return 'mae';
  if (stored !== 'class') return null;
  return metric === 'balancedAccuracy' || metric === 'macroF1' ? metric : 'accuracy';
}

/** Returns the metric of each fold. Folds must not be empty. For `pause`, see ProbeOptions. */
export async function foldMetrics(
  samples: readonly FeatureSample[],
  { metric, classes, folds }: ScoringOptions,
  pause: () => Promise<void>,
): Promise<number[]> {
  const targetsOf = (label: number): Float64Array =>
    metric === 'mae' ? Float64Array.of(label) : new Float64Array(classes).fill(1, label, label + 1);
  const predictions = await outOfFoldPredictions(
    samples.map(({ features, label, fold }) => ({ features, targets: targetsOf(label), fold })),
    { pause },
  );
  const predicted = samples.map(({ label, fold }, index) => ({
    label,
    fold,
    prediction: predictions[index] as Float64Array,
  }));
  return Array.from({ length: folds }, (_, i) => {
    const heldOut = predicted.filter(({ fold }) => fold === i + 1);
    if (metric === 'mae') {
      return (
        heldOut.reduce((sum, { label, prediction }) => sum + Math.abs((prediction[0] as number) - label), 0) /
        heldOut.length
      );
    }
    const classCounts = new Float64Array(classes);
    for (const { label, fold } of samples) if (fold !== i + 1) classCounts[label] = (classCounts[label] as number) + 1;
    const confusion = new Map<number, number>();
    for (const { label, prediction } of heldOut) {
      const cell =
        label * classes + argmax(metric === 'balancedAccuracy' ? asIfBalanced(prediction, classCounts) : prediction);
      confusion.set(cell, (confusion.get(cell) ?? 0) + 1);
    }
    return confusionMetrics(sparseOfMap(confusion), classes)[metric];
  });
}

/** Rescales class scores as if the head had been fitted on balanced classes. */
function asIfBalanced(scores: Float64Array, classCounts: Float64Array): Float64Array {
  return scores.map((score, label) => (classCounts[label] ? score / classCounts[label] : Number.NEGATIVE_INFINITY));
}

// Judges a network's frozen features by the quick head: one figure for each fold.

import { sparseOfMap } from '@thaw/common/evaluation/sparse-counts.ts';
import type { JobSpec } from '@thaw/common/job/schema/job.ts';
import { argmax } from '@thaw/common/objectives/classification/argmax.ts';
import { confusionMetrics } from '@thaw/common/objectives/classification/metrics.ts';
import { objectiveOf } from '@thaw/common/tasks.ts';
import { heldOutAnswers } from './quick-head.ts';

export type ComparedMetric = 'accuracy' | 'balancedAccuracy' | 'macroF1' | 'mae';

export interface SeenSample {
  readonly features: Float32Array;
  /** The place of the sample's class, or its number. */
  readonly label: number;
  /** The sample's fold, from 1. */
  readonly fold: number;
}

export interface Judging {
  readonly metric: ComparedMetric;
  /** How many classes there are; 0 where labels are numbers. */
  readonly classes: number;
  readonly folds: number;
}

/** The figure that a job's networks are compared by; null for a task that the quick head cannot learn. */
export function comparedMetric({ task, output: { metric } }: Pick<JobSpec, 'task' | 'output'>): ComparedMetric | null {
  const { labels } = objectiveOf(task);
  if (labels === 'numbers') return 'mae';
  if (labels !== 'classes') return null;
  return metric === 'balancedAccuracy' || metric === 'macroF1' ? metric : 'accuracy';
}

/** The figure of each fold, which has a sample at least. `pause`: as heldOutAnswers() has it. */
export async function foldFigures(
  samples: readonly SeenSample[],
  { metric, classes, folds }: Judging,
  pause: () => Promise<void>,
): Promise<number[]> {
  const targetsOf = (label: number): Float64Array =>
    metric === 'mae' ? Float64Array.of(label) : new Float64Array(classes).fill(1, label, label + 1);
  const answers = await heldOutAnswers(
    samples.map(({ features, label, fold }) => ({ features, targets: targetsOf(label), fold })),
    pause,
  );
  const answered = samples.map(({ label, fold }, place) => ({ label, fold, answer: answers[place] as Float64Array }));
  return Array.from({ length: folds }, (_, i) => {
    const held = answered.filter(({ fold }) => fold === i + 1);
    if (metric === 'mae') {
      return held.reduce((sum, { label, answer }) => sum + Math.abs((answer[0] as number) - label), 0) / held.length;
    }
    const sizes = new Float64Array(classes);
    for (const { label, fold } of samples) if (fold !== i + 1) sizes[label] = (sizes[label] as number) + 1;
    const confusion = new Map<number, number>();
    for (const { label, answer } of held) {
      const cell = label * classes + argmax(metric === 'balancedAccuracy' ? asIfBalanced(answer, sizes) : answer);
      confusion.set(cell, (confusion.get(cell) ?? 0) + 1);
    }
    return confusionMetrics(sparseOfMap(confusion), classes)[metric];
  });
}

/** Scores of classes as they would be if the head had learned from as many samples of each. */
function asIfBalanced(scores: Float64Array, sizes: Float64Array): Float64Array {
  return scores.map((score, label) => (sizes[label] ? score / sizes[label] : Number.NEGATIVE_INFINITY));
}

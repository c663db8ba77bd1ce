// Decides when a long epoch stops for a validation on the fixed subset, and whether the results show that the stage is
// harmful (ADR 48). Both follow from the plan and the stage's record, so a resumed run repeats a validation that its
// checkpoint lacks.

import type { StagePlan } from '@thaw/job/job-plan.ts';
import { namedMetricsIn } from '@thaw/results/metric-text.ts';
import type { Metrics } from '@thaw/tasks/evaluation/measurements.ts';
import { isLowerBetter } from '@thaw/tasks/tasks.ts';
import type { StageRecord, SubsetRecord } from '../state/stage-record.ts';

/** A strike is a drop by both this share of the baseline's score and this many standard errors. */
const dropShareMin = 0.1;
const standardErrorsMin = 3;
/** A stage that has regained this share of its drop since the last validation is recovering. */
const recoveredShareMin = 0.25;
const strikesMax = 3;

/** The step after which the subset is validated next, or null in a stage without one. */
export function nextSubsetValidation(
  { subset: plan }: StagePlan,
  { subset }: StageRecord,
  epochFirstStep: number,
): number | null {
  if (!plan) return null;
  return subset ? Math.max(epochFirstStep - 1, subset.step) + plan.everySteps : epochFirstStep - 1;
}

/** Adds the validation after a step. A stage's first one is its baseline. */
export function judgeSubset(
  { metric }: Pick<StagePlan, 'metric'>,
  before: SubsetRecord | undefined,
  { step, latest }: Pick<SubsetRecord, 'step' | 'latest'>,
): SubsetRecord {
  if (!before) return { baseline: latest, latest, step, strikes: 0 };
  return { ...before, latest, step, strikes: isStrike(metric, before, latest) ? before.strikes + 1 : 0 };
}

/** Why the stage ends within its epoch, or null if it continues. */
export function harmOf({ subset, divergedAt }: StageRecord): string | null {
  if (divergedAt !== undefined) return 'the loss diverged at every learning rate, so the initial weights were restored';
  if (!subset || subset.strikes < strikesMax) return null;
  return `${strikesMax} validations in a row on ${subset.latest.count} samples were far worse than the previous stage`;
}

function isStrike(metric: string, { baseline, latest: previous }: SubsetRecord, latest: Metrics): boolean {
  // A loss or an error has no scale on which a change is large, so the task's first score stands in for it.
  const score = [metric, ...namedMetricsIn(latest).map(({ name }) => name)].find((name) => !isLowerBetter(name));
  if (score === undefined || latest.loss <= baseline.loss) return false;
  const [initial = 0, before = 0, now = 0] = [baseline, previous, latest].map((metrics) => metrics[score]);
  const standardError = Math.sqrt(varianceOf(initial, baseline.count) + varianceOf(now, latest.count));
  const isLarge = initial - now > Math.max(dropShareMin * Math.abs(initial), standardErrorsMin * standardError);
  return isLarge && initial - now > (1 - recoveredShareMin) * (initial - before);
}

/** The variance of a proportion, which is at least that of one sample's outcome. */
export function varianceOf(score: number, samples: number): number {
  return Math.max(score * (1 - score), 1 / samples) / samples;
}

// Where training stops within an epoch, and why. Each stop serves one purpose; if another is due at the same step, the
// next directive stops there again without a step.

import type { StagePlan } from '@thaw/job/job-plan.ts';
import type { StageRecord } from '../state/stage-record.ts';
import type { TrainWork } from '../state/state.ts';
import { nextRateCheck } from './rate-check.ts';
import { harmOf, nextSubsetValidation } from './subset-validation.ts';

export interface Stop {
  readonly step: number;
  /** To validate the stage's initial model, to check the training loss, or to validate on the subset. */
  readonly purpose: 'start' | 'rateCheck' | 'subset';
}

/** The first stop that the stage's record does not cover yet. It may be beyond the epoch. */
export function nextStop(plan: StagePlan, stage: StageRecord, epochFirstStep: number): Stop | null {
  if (plan.validatesStart && !stage.start) return { step: epochFirstStep - 1, purpose: 'start' };
  const [check, validation] = [nextRateCheck(plan, stage), nextSubsetValidation(plan, stage, epochFirstStep)];
  if (check !== null && check <= (validation ?? check)) return { step: check, purpose: 'rateCheck' };
  return validation === null ? null : { step: validation, purpose: 'subset' };
}

/** Where the epoch ends, and where it stops before that. A harmful stage's epoch ends at once. */
export function epochStops(
  plan: StagePlan,
  stage: StageRecord,
  { epochFirstStep, lastStep }: Pick<TrainWork, 'epochFirstStep' | 'lastStep'>,
): Pick<TrainWork, 'lastStep' | 'stopStep' | 'stopSamples'> {
  if (stage.divergedAt !== undefined) return { lastStep: stage.divergedAt };
  if (stage.subset && harmOf(stage) !== null) return { lastStep: stage.subset.step };
  const stop = nextStop(plan, stage, epochFirstStep);
  if (!stop || stop.step >= lastStep) return { lastStep };
  const stopSamples = { start: undefined, rateCheck: 0, subset: plan.subset?.samples }[stop.purpose];
  return { lastStep, stopStep: stop.step, ...(stopSamples !== undefined && { stopSamples }) };
}

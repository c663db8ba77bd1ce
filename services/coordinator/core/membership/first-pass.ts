// The first pass (feature extraction) of a job with a shared feature cache. Before training, each trainer runs the
// frozen layers on part of the samples. These parts are independent of shards, so the pass can use more trainers than
// shards. When a trainer joins or leaves, the remaining samples are reassigned; finished features are in the shared
// cache.

import type { JobPlan } from '@thaw/common/job/job-plan.ts';
import type { JobState } from '../state/state.ts';

/** Whether a joining trainer must recompute features because the job has no shared feature cache. */
export function recomputesFeatures({ plan }: { readonly plan: Pick<JobPlan, 'artifacts' | 'usualTimes'> }): boolean {
  const hasPass = plan.usualTimes?.stages.some(({ passSeconds }) => passSeconds > 0) ?? true;
  return hasPass && plan.artifacts.sharedFolder === undefined;
}

type FirstPassState = Pick<JobState, 'isPassOver'> & {
  readonly plan: Pick<JobPlan, 'trainersMax' | 'shards'> & {
    readonly artifacts: Pick<JobPlan['artifacts'], 'sharedFolder'>;
  };
};

/** Whether the job has a shared feature cache and has not finished its first pass. */
export function isPassDue({ plan, isPassOver }: FirstPassState): boolean {
  return plan.artifacts.sharedFolder !== undefined && isPassOver !== true;
}

/** Maximum number of trainers that the job can use now, including guests. */
export function usableTrainers(state: FirstPassState): number {
  const { trainersMax, shards } = state.plan;
  return isPassDue(state) ? trainersMax : Math.min(trainersMax, shards);
}

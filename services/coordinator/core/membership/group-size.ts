// How many trainers a job uses. The extraction pass uses all of them. Training keeps at most one per shard, and each stage
// trains on the number that is fastest, while the others stay idle. The weights do not depend on that number.

import { plural } from '@thaw/common/text/number-text.ts';
import type { JobPlan } from '@thaw/job/job-plan.ts';
import type { GroupSize, JobState } from '../state/state.ts';

export interface SizedState extends Pick<JobState, 'isPassOver' | 'firstUnsharedStage' | 'groupSize' | 'cursor'> {
  readonly plan: Pick<
    JobPlan,
    'trainersMin' | 'trainersMax' | 'shards' | 'chunks' | 'usesAllTrainers' | 'stageSeconds' | 'stages'
  >;
}

/** The plan's estimates are rough, so they idle trainers only if that saves at least this much of a stage. */
const estimatedGainMin = { seconds: 2, share: 0.1 };

export function isPassDue({ plan, isPassOver }: Pick<SizedState, 'plan' | 'isPassOver'>): boolean {
  return plan.chunks !== undefined && isPassOver !== true;
}

/** Maximum number of trainers that the job can use from now on, including guests. */
export function usableTrainers(state: Pick<SizedState, 'plan' | 'isPassOver'>): number {
  const { trainersMax, shards } = state.plan;
  return isPassDue(state) ? trainersMax : Math.min(trainersMax, shards);
}

/** Whether trainers may be idle. Features that only a trainer's own disk has would be lost with its shards. */
export function mayIdle(state: SizedState): boolean {
  return !isPassDue(state) && !state.plan.usesAllTrainers && !hasUnsharedFeatures(state);
}

export function hasUnsharedFeatures({ firstUnsharedStage, cursor }: SizedState): boolean {
  return firstUnsharedStage !== undefined && cursor.stage >= firstUnsharedStage;
}

/** The size of the current stage's group, or null if all `available` trainers train. Measurements replace estimates. */
export function limitedGroup(state: SizedState, available: number): GroupSize | null {
  if (!mayIdle(state)) return null;
  const { groupSize, cursor } = state;
  const fastest = groupSize?.stage === cursor.stage ? groupSize : estimatedGroup(state, available);
  const largest = onePerShard(state);
  const size = largest && (!fastest || largest.trainers <= fastest.trainers) ? largest : fastest;
  return size && size.trainers < available ? size : null;
}

/** Null unless the stage has its own number of shards. */
function onePerShard({ plan, cursor: { stage } }: SizedState): GroupSize | null {
  const { shards } = plan.stages[stage] ?? {};
  if (!shards) return null;
  return { stage, trainers: Math.max(shards, plan.trainersMin), reason: `this stage has ${plural(shards, 'shard')}` };
}

function estimatedGroup({ plan, cursor: { stage } }: SizedState, available: number): GroupSize | null {
  const seconds = plan.stageSeconds?.[stage]?.slice(plan.trainersMin - 1, available) ?? [];
  const [least, withAll = 0] = [Math.min(...seconds), seconds.at(-1)];
  if (withAll - least < Math.max(estimatedGainMin.seconds, estimatedGainMin.share * withAll)) return null;
  const trainers = plan.trainersMin + seconds.indexOf(least);
  return { stage, trainers, reason: `this stage is estimated to be fastest on ${plural(trainers, 'trainer')}` };
}

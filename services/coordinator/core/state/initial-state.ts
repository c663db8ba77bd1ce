// The state of a job that no trainer has worked on yet.

import type { JobPlan } from '@thaw/job/job-plan.ts';
import { nothingPending } from './pending.ts';
import { type JobState, jobStateVersion } from './state.ts';

export type JobIdentity = Pick<JobState, 'uid' | 'runToken' | 'coordinatorId' | 'term'>;

export function initialState(plan: JobPlan, identity: JobIdentity): JobState {
  return {
    version: jobStateVersion,
    ...identity,
    write: 0,
    plan,
    startedAt: 0,
    phase: 'Gathering',
    reason: `0 of ${plan.replicas} trainers ready`,
    failure: null,
    wanted: plan.replicas,
    members: [],
    engine: null,
    reuseKnown: false,
    generation: null,
    directive: null,
    preparation: null,
    directivesIssued: 0,
    cursor: { stage: 0, epochInStage: 0, epoch: 0, step: 0, stageFirstStep: 1, epochStartedAt: 0 },
    stages: [],
    latestState: null,
    restorePoints: [],
    syncPoint: null,
    syncPointsIssued: 0,
    resumed: { times: 0, stepsRedone: 0, at: null },
    reachedStep: 0,
    stopping: null,
    suspended: null,
    badSamples: { counts: { train: 0, validation: 0, test: 0 }, listed: [] },
    test: null,
    result: null,
    eventSequence: 0,
    outbox: [],
    pending: nothingPending,
  };
}

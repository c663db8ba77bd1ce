// Stops and resumes the job of a JobDriver.

import type { JobPlan } from '@thaw/job/job-plan.ts';
import { noSums } from '@thaw/tasks/evaluation/step-metrics.ts';
import { restorePointOf, scheduleOf } from '../core/state/checkpoint.ts';
import type { Checkpoint } from '../core/state/state.ts';
import { type JobDriver, type Script, stateAfter } from './builders.ts';

/** Trains up to an epoch, and returns a checkpoint after its first or last step. */
export function checkpointIn(
  play: JobDriver,
  epoch: number,
  script: Script,
  at: 'firstStep' | 'lastStep' = 'firstStep',
): Checkpoint {
  while (play.state.cursor.epoch < epoch) play.reportAll(script);
  const step = play.work('train').train[at];
  const state = { digest: stateAfter(step), bytes: 10 } as Checkpoint['state'];
  return { jobDigest: '', state, step, sums: noSums, schedule: scheduleOf(play.state), pauseSeconds: 0, at: 0 };
}

export function resumeFrom(play: JobDriver, checkpoint: Checkpoint, changes: Partial<JobPlan> = {}): JobDriver {
  const read = {
    checkpoint,
    restorePoints: [restorePointOf(checkpoint.state.digest, checkpoint)],
    badSamples: [],
    damaged: [],
  };
  const plan = { ...play.state.plan, ...changes };
  play.dispatch({ kind: 'restored', plan, runToken: 'c'.repeat(16), isSameProcess: false, ...read });
  return play.join(1, 5);
}

// A run may stop by itself after some epochs, or once it is trained and before it is tested, so that somebody can compare
// it with others before it goes on. It ends there as if a user had stopped it; where a coordinator outlives its trainers, it
// is suspended and says how well it does.

import type { PausePoint } from '@thaw/common/job/job-plan.ts';
import { progressOf } from '@thaw/common/sweep/trial-progress.ts';
import type { TrialStanding__Output } from '@thaw/proto/gen/thaw/v1/TrialStanding.ts';
import type { JobState, Paused } from '../state/state.ts';

/** Whether the run has come to the point where it stops, between two epochs or after the last one. */
export function isPauseDue({ plan, stages }: Pick<JobState, 'plan' | 'stages'>): boolean {
  const { pause } = plan;
  if (!pause) return false;
  return isTrained({ plan, stages }) || epochsFrom(stages, pause) >= pause.epochs;
}

function isTrained({ plan, stages }: Pick<JobState, 'plan' | 'stages'>): boolean {
  return stages.length === plan.stages.length && stages.at(-1)?.ended != null;
}

function epochsFrom(stages: JobState['stages'], { stage: first }: PausePoint): number {
  return stages.reduce((sum, { stage, epochsDone }) => sum + (stage >= first ? epochsDone : 0), 0);
}

/** What the run has come to where it stops to be compared; null where it is not compared. */
export function pausedAt({ plan, stages }: JobState, at: PausePoint | undefined): Paused | null {
  if (at?.comparedBy === undefined) return null;
  const judged = stages
    .filter(({ stage }) => stage >= at.stage)
    .flatMap(({ stage, epochs }) => epochs.map(({ epoch, validation }) => ({ stage, epoch, validation })));
  const soFar = { judged, epochs: epochsFrom(stages, at), isTrained: isTrained({ plan, stages }) };
  const lastEpoch = stages.at(-1)?.epochs.at(-1);
  return { at, ...progressOf({ ...soFar, metric: at.comparedBy }), ...(lastEpoch && { lastEpoch }) };
}

/**
 * The state as people see it. A job at its pause point has gone back to its snapshot, which was taken before the
 * last epoch was judged; without that epoch it would show the figures of the one before.
 */
export function asSeen(state: JobState): JobState {
  const { paused, stages } = state;
  const stage = stages.at(-1);
  if (!paused?.lastEpoch || !stage || !isAtPause(state)) return state;
  const { lastEpoch } = paused;
  const epochs = [...stage.epochs.filter(({ epoch }) => epoch !== lastEpoch.epoch), lastEpoch];
  return { ...state, stages: [...stages.slice(0, -1), { ...stage, epochs }] };
}

/** Whether the job is suspended at the pause point that it has now. */
function isAtPause({ suspended, paused, plan }: JobState): boolean {
  const { pause } = plan;
  return suspended !== null && paused?.at.stage === pause?.stage && paused?.at.epochs === pause?.epochs;
}

/** What the job had come to at its pause point; null elsewhere. */
export function standingAtPause(state: JobState): TrialStanding__Output | null {
  const { paused } = state;
  if (!paused || !isAtPause(state)) return null;
  const { standing, isTrained: hasEnded } = paused;
  const { epochs = 0, value = 0, loss = 0 } = standing ?? {};
  return { epochs, value, loss, hasValue: standing !== null, isTrained: hasEnded };
}

/** The job as it goes on after a suspension. Whoever resumes it at its pause point wants it to go on to its end. */
export function pastPause(state: JobState): JobState {
  const { paused: _paused, ...others } = state;
  if (!state.paused || !isAtPause(state)) return others;
  const { pause: _pause, ...plan } = state.plan;
  return { ...others, plan };
}

/** The job with the pause point of the process that takes it over, which may be a later one than it had before. */
export function withPause(state: JobState, pause: PausePoint | undefined): JobState {
  const { pause: _before, ...plan } = state.plan;
  return { ...state, plan: { ...plan, ...(pause && { pause }) } };
}

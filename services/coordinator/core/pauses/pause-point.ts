// Pause points. A run can stop itself after a number of epochs, or between training and testing, so that a sweep can
// compare it with other trials. The run ends as if the user had stopped it. If the coordinator outlives its trainers,
// the job is suspended instead and reports its validation metrics.

import type { PausePoint } from '@thaw/job/job-plan.ts';
import type { TrialStanding__Output } from '@thaw/proto/gen/thaw/v1/TrialStanding.ts';
import { progressOf } from '@thaw/sweep/trial-progress.ts';
import { dueStages } from '../state/accepted-stages.ts';
import type { JobState, Paused } from '../state/state.ts';

/** Whether the run has reached its pause point, between two epochs or after the last one. */
export function isPauseDue({ plan, stages }: Pick<JobState, 'plan' | 'stages'>): boolean {
  const { pause } = plan;
  if (!pause) return false;
  return isTrained({ plan, stages }) || epochsFrom(stages, pause) >= pause.epochs;
}

function isTrained({ plan, stages }: Pick<JobState, 'plan' | 'stages'>): boolean {
  return stages.length === dueStages({ plan, stages }).length && stages.at(-1)?.ended != null;
}

function epochsFrom(stages: JobState['stages'], { stage: first }: PausePoint): number {
  return stages.reduce((sum, { stage, epochsDone }) => sum + (stage >= first ? epochsDone : 0), 0);
}

/** The run's progress and score at its pause point, or null if the run is not compared with others. */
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
 * The state to display. A paused job has rolled back to its checkpoint, which predates the last epoch's validation.
 * That epoch is added back so that its metrics are shown.
 */
export function displayedState(state: JobState): JobState {
  const { paused, stages } = state;
  const stage = stages.at(-1);
  if (!paused?.lastEpoch || !stage || !isAtPause(state)) return state;
  const { lastEpoch } = paused;
  const epochs = [...stage.epochs.filter(({ epoch }) => epoch !== lastEpoch.epoch), lastEpoch];
  return { ...state, stages: [...stages.slice(0, -1), { ...stage, epochs }] };
}

/** Whether the job is suspended at its current pause point. */
function isAtPause({ suspended, paused, plan }: JobState): boolean {
  const { pause } = plan;
  return suspended !== null && paused?.at.stage === pause?.stage && paused?.at.epochs === pause?.epochs;
}

/** The trial's score at its pause point, or null if the job is not paused there. */
export function scoreAtPause(state: JobState): TrialStanding__Output | null {
  const { paused } = state;
  if (!paused || !isAtPause(state)) return null;
  const { standing, isTrained: hasEnded } = paused;
  const { epochs = 0, value = 0, loss = 0 } = standing ?? {};
  return { epochs, value, loss, hasValue: standing !== null, isTrained: hasEnded };
}

/**
 * The state after a suspension. Resuming a job at its pause point removes that point, so the job runs to completion.
 */
export function pastPause(state: JobState): JobState {
  const { paused: _paused, ...others } = state;
  if (!state.paused || !isAtPause(state)) return others;
  const { pause: _pause, ...plan } = state.plan;
  return { ...others, plan };
}

/** Applies the pause point of the coordinator that takes over, which can be later than the previous one. */
export function withPause(state: JobState, pause: PausePoint | undefined): JobState {
  const { pause: _before, ...plan } = state.plan;
  return { ...state, plan: { ...plan, ...(pause && { pause }) } };
}

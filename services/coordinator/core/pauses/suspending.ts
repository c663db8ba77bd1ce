// A suspended job keeps its coordinator, saves a checkpoint and releases its trainers. It resumes from that checkpoint
// with the trainers available then. A job that has lost all trainers waits the same way until new ones join.

import { assertNever, invariant } from '@thaw/common/errors/thaw-error.ts';
import { dropPendingCheckpoints } from '../checkpoints/checkpoints.ts';
import { isNothingToStore } from '../checkpoints/stopping.ts';
import { cancel } from '../membership/failing.ts';
import { unstoredBestEpoch } from '../state/best-epoch.ts';
import { record } from '../state/event-log.ts';
import type { CoreEvent, Decision } from '../state/events.ts';
import { isDone, type JobState } from '../state/state.ts';
import { stillGathering } from './gathering.ts';
import { pastPause, pausedAt } from './pause-point.ts';

/** Returns why the job cannot be suspended, or null if it can be or already is. */
export function suspendProblem(state: Pick<JobState, 'phase' | 'stopping'>): string | null {
  if (isDone(state)) return `the job has ended: ${state.phase}`;
  return state.stopping?.next === 'end' ? 'the job is shutting down' : null;
}

export function resumeProblem(state: Pick<JobState, 'phase' | 'stopping' | 'suspended'>): string | null {
  if (isDone(state)) return `the job has ended: ${state.phase}`;
  if (state.suspended !== null) return null;
  if (state.stopping?.next === 'suspend') return 'the job is still being suspended; try again in a moment';
  return `the job is not suspended (its state is ${state.phase})`;
}

export function onSuspend(
  state: JobState,
  now: number,
  { reason }: Extract<CoreEvent, { readonly kind: 'suspend' }>,
): Decision {
  if (suspendProblem(state) !== null || state.suspended !== null) return { state, effects: [] };
  // Either training has not started, or the checkpoint to resume from is being read and is already up to date.
  if (state.directive === null) return { state: suspended(state, now, reason), effects: [] };
  if (isNothingToStore(state)) return reloadCheckpoint(suspended(state, now, reason));
  return { state: { ...state, stopping: { reason, next: 'suspend' }, reason: 'saving a checkpoint' }, effects: [] };
}

export function onUnsuspend(state: JobState, now: number): Decision {
  if (resumeProblem(state) !== null) return { state, effects: [] };
  const { wanted: trainers, cursor } = state;
  const waiting = stillGathering({ ...withoutSuspension(pastPause(state), now), suspended: null, phase: 'Gathering' });
  return { state: record(waiting, now, { kind: 'jobUnsuspended', trainers, step: cursor.step }), effects: [] };
}

/** A job with a checkpoint excludes the pause from its times when it trains again. One without does so here. */
function withoutSuspension({ suspendedAt = 0, ...state }: JobState, now: number): JobState {
  if (state.resumed.at || state.stages.length > 0) return state;
  return { ...state, startedAt: state.startedAt + now - Math.max(suspendedAt, state.startedAt) };
}

/** Performs the action that training was halted for, once the state is stored or no member holds it. */
export function onTrainingStopped(state: JobState, now: number): Decision {
  const { stopping } = state;
  invariant(stopping !== null, 'stopped training must have a pending action');
  switch (stopping.next) {
    case 'end':
      return cancel(state, now, stopping.reason);
    case 'suspend':
      return reloadCheckpoint(suspended(state, now, stopping.reason));
    case 'wait':
      return waitForTrainers(state, now, stopping.reason);
    default:
      return assertNever(stopping.next, 'action after a halt');
  }
}

/** Rolls back to the newest checkpoint because no member holds the state. */
export function rollBackToCheckpoint(state: JobState, now: number): Decision {
  if (state.stopping !== null) return onTrainingStopped(state, now);
  return waitForTrainers(state, now, 'all trainers with the current weights are gone; restoring the latest checkpoint');
}

function suspended(state: JobState, now: number, reason: string): JobState {
  const { step } = state.cursor;
  const waiting: JobState = {
    ...state,
    phase: 'Suspended',
    reason,
    suspended: reason,
    suspendedAt: now,
    stopping: null,
  };
  return record(waiting, now, { kind: 'jobSuspended', reason, step });
}

function waitForTrainers(state: JobState, now: number, reason: string): Decision {
  const paused = record(state, now, { kind: 'trainingPaused', reason, step: state.cursor.step });
  return reloadCheckpoint({ ...paused, phase: 'Gathering', reason, stopping: null });
}

/** Abandons the trainers' state and requests the newest checkpoint. No work starts until it has been read. */
function reloadCheckpoint(state: JobState): Decision {
  return {
    state: { ...dropPendingCheckpoints(state), directive: null, reuseKnown: false },
    effects: [{ kind: 'takeUp' }],
  };
}

/** Handles a lost member after an evaluated epoch: waits if the checkpoint is being stored, and otherwise skips it. */
export function onMemberLostAtPause(state: JobState, now: number): Decision {
  return isBeingStored(state) ? { state, effects: [] } : rollBackToCheckpoint(state, now);
}

function isBeingStored({ pending, cursor }: JobState): boolean {
  return pending.writing.some(({ step }) => step === cursor.step);
}

/** Stops the run, once the checkpoint that members take at the end of their epoch is stored. */
export function pauseHere(state: JobState, now: number): Decision {
  const { cursor, restorePoints, pending, plan } = state;
  const reason = 'the run reached its scheduled pause';
  const paused = pausedAt(state, plan.pause);
  const stopping = { reason, next: paused ? 'suspend' : 'end', isJudged: true } as const;
  const stopped: JobState = { ...state, stopping, ...(paused && { paused }) };
  const isStored = (restorePoints[0]?.step ?? 0) >= cursor.step;
  // The epoch's schedule is lost after a membership change or failover. The run then resumes from an earlier
  // checkpoint. A directive without steps takes none.
  const { schedule } = pending.schedules.findLast((one) => one.schedule.cursor.step < cursor.step) ?? {};
  const isCheckpointExpected = (schedule && unstoredBestEpoch(schedule) === null) || isBeingStored(state);
  if (isStored || !isCheckpointExpected) return onTrainingStopped(stopped, now);
  return { state: { ...stopped, reason: 'saving a checkpoint' }, effects: [] };
}

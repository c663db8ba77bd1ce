// A suspended job keeps its coordinator and releases its trainers; what they hold is stored first, as for an ordered
// end. When a user resumes it, it goes on from that snapshot, with whatever trainers there are then. Training that has
// no trainer left waits in the same way, but for trainers.

import { assertNever, invariant } from '@thaw/common/errors/thaw-error.ts';
import { dropUnanswered } from '../checkpoints/snapshots.ts';
import { isNothingToStore } from '../checkpoints/stopping.ts';
import { cancel } from '../membership/failing.ts';
import { record } from '../state/event-log.ts';
import type { CoreEvent, Decision } from '../state/events.ts';
import { isDone, type JobState } from '../state/state.ts';
import { stillGathering } from './gathering.ts';
import { pastPause, pausedAt } from './pause-point.ts';

/** Why the job cannot be suspended, in words; null when it can, or already is. */
export function suspendProblem(state: Pick<JobState, 'phase' | 'stopping'>): string | null {
  if (isDone(state)) return `the job is over: ${state.phase}`;
  return state.stopping?.next === 'end' ? 'the job is about to end' : null;
}

export function resumeProblem(state: Pick<JobState, 'phase' | 'stopping' | 'suspended'>): string | null {
  if (isDone(state)) return `the job is over: ${state.phase}`;
  if (state.suspended !== null) return null;
  if (state.stopping?.next === 'suspend') return 'it is just being suspended; try again once it is';
  return `found a job that is not suspended (${state.phase}); expected one that is`;
}

export function onSuspend(
  state: JobState,
  now: number,
  { reason }: Extract<CoreEvent, { readonly kind: 'suspend' }>,
): Decision {
  if (suspendProblem(state) !== null || state.suspended !== null) return { state, effects: [] };
  // Either training has not begun, or the snapshot that it goes on from is being read and stays as it is.
  if (state.directive === null) return { state: suspended(state, now, reason), effects: [] };
  if (isNothingToStore(state)) return letGo(suspended(state, now, reason));
  return { state: { ...state, stopping: { reason, next: 'suspend' }, reason: 'storing a snapshot' }, effects: [] };
}

export function onUnsuspend(state: JobState, now: number): Decision {
  if (resumeProblem(state) !== null) return { state, effects: [] };
  const { wanted: trainers, cursor } = state;
  const waiting = stillGathering({ ...pastPause(state), suspended: null, phase: 'Gathering' });
  return { state: record(waiting, now, { kind: 'jobUnsuspended', trainers, step: cursor.step }), effects: [] };
}

/** Does what training was halted for, once its state is stored or no member is left that holds it. */
export function onStoodStill(state: JobState, now: number): Decision {
  const { stopping } = state;
  invariant(stopping !== null, 'training stands still for something');
  switch (stopping.next) {
    case 'end':
      return cancel(state, now, stopping.reason);
    case 'suspend':
      return letGo(suspended(state, now, stopping.reason));
    case 'wait':
      return waitForTrainers(state, now, stopping.reason);
    default:
      return assertNever(stopping.next, 'what follows a halt');
  }
}

/** Goes back to the newest snapshot, because no member holds the state, with whatever trainers are or will be there. */
export function goBack(state: JobState, now: number): Decision {
  if (state.stopping !== null) return onStoodStill(state, now);
  return waitForTrainers(state, now, 'no trainer is left that holds the state; going back to the newest snapshot');
}

function suspended(state: JobState, now: number, reason: string): JobState {
  const { step } = state.cursor;
  const waiting: JobState = { ...state, phase: 'Suspended', reason, suspended: reason, stopping: null };
  return record(waiting, now, { kind: 'jobSuspended', reason, step });
}

function waitForTrainers(state: JobState, now: number, reason: string): Decision {
  const paused = record(state, now, { kind: 'trainingPaused', reason, step: state.cursor.step });
  return letGo({ ...paused, phase: 'Gathering', reason, stopping: null });
}

/** Gives up what trainers hold and has the newest snapshot read. Nothing begins before that is known. */
function letGo(state: JobState): Decision {
  return { state: { ...dropUnanswered(state), directive: null, reuseKnown: false }, effects: [{ kind: 'takeUp' }] };
}

/** Waits for the snapshot of a judged epoch on, or does without it, where a member is lost. */
export function withoutMember(state: JobState, now: number): Decision {
  return isBeingStored(state) ? { state, effects: [] } : goBack(state, now);
}

function isBeingStored({ pending, cursor }: JobState): boolean {
  return pending.writing.some(({ step }) => step === cursor.step);
}

/** Stops the run, once the snapshot that members take at the end of their epoch is stored. */
export function pauseHere(state: JobState, now: number): Decision {
  const { cursor, restorePoints, pending, plan } = state;
  const reason = 'it has come to the epoch where it was to stop';
  const paused = pausedAt(state, plan.pause);
  const stopping = { reason, next: paused ? 'suspend' : 'end', isJudged: true } as const;
  const stopped: JobState = { ...state, stopping, ...(paused && { paused }) };
  const isStored = (restorePoints[0]?.step ?? 0) >= cursor.step;
  // Nobody knows the schedule of the epoch once its members or the coordinator were others. The run will go on from an
  // earlier one.
  const isComing = pending.schedules.length > 0 || isBeingStored(state);
  if (isStored || !isComing) return onStoodStill(stopped, now);
  return { state: { ...stopped, reason: 'storing a snapshot' }, effects: [] };
}

// Graceful shutdown: training halts as for a membership change, a checkpoint saves all progress, and the job ends as
// cancelled and can be resumed. A second request ends the job immediately.

import type { Digest } from '@thaw/common/data/digest.ts';
import { noSums } from '@thaw/tasks/evaluation/step-metrics.ts';
import { cancel } from '../membership/failing.ts';
import { scheduleOf } from '../state/checkpoint.ts';
import type { CoreEvent, Decision } from '../state/events.ts';
import { allResults } from '../state/pending.ts';
import type { Checkpoint, JobState, TrainWork } from '../state/state.ts';

/** Starts a graceful shutdown by setting `stopping`, which halts training. */
export function onStop(
  state: JobState,
  now: number,
  { reason }: Extract<CoreEvent, { readonly kind: 'stop' }>,
): Decision {
  if (isNothingToStore(state) || state.stopping?.next === 'end') return cancel(state, now, reason);
  const stopping = { reason, next: 'end' } as const;
  return { state: { ...state, stopping, reason: 'saving a checkpoint before stopping' }, effects: [] };
}

/** Whether nothing was trained since the newest checkpoint. */
export function isNothingToStore(state: JobState): boolean {
  if (state.directive === null || state.directive.work.kind === 'pass') return true;
  return !isTraining(state) && state.cursor.step <= newestStep(state);
}

/**
 * Whether the newest checkpoint contains all progress. An older checkpoint can be stored while training is halting, and
 * members that have not reported their step may be further ahead.
 */
export function isAllStored(state: JobState): boolean {
  const { directive, generation, cursor } = state;
  const isHalting = directive?.work.kind === 'halt' && generation !== null && allResults(state, generation) === null;
  return !isHalting && cursor.step <= newestStep(state);
}

/**
 * Whether the state at `step`, where training halted, is stored or being stored. Partial checkpoint reports for this
 * step do not count, because a member that halted one step earlier never sends one.
 */
export function isStoredUpTo(state: JobState, step: number): 'stored' | 'being stored' | null {
  if (step <= newestStep(state)) return 'stored';
  return state.pending.writing.some((checkpoint) => checkpoint.step === step) ? 'being stored' : null;
}

/** Makes a checkpoint of the state that one member has stored while all of them are halted. */
export function checkpointOfHalt(
  state: JobState,
  now: number,
  { train, stored }: { readonly train: TrainWork; readonly stored: Checkpoint['state'] },
): Decision {
  const { jobDigest } = state.plan;
  const sums = train.priorSums ?? noSums;
  const step = train.firstStep - 1;
  const checkpoint: Checkpoint = {
    jobDigest,
    engine: state.engine,
    state: { ...stored, digest: stored.digest as Digest },
    step,
    sums,
    schedule: scheduleOf(state),
    pauseSeconds: 0,
    at: now,
  };
  const pending = { ...state.pending, writing: [...state.pending.writing, checkpoint] };
  return { state: { ...state, pending }, effects: [{ kind: 'storeCheckpoint', checkpoint }] };
}

function isTraining({ directive }: JobState): boolean {
  return directive !== null && 'train' in directive.work;
}

function newestStep({ restorePoints }: JobState): number {
  return restorePoints[0]?.step ?? 0;
}

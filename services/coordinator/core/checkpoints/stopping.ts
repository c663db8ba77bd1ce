// An ordered end: what was trained since the newest snapshot is stored first; then the job ends as cancelled, and can
// be resumed. Training is halted for it as for a change of members, so that the snapshot holds all that was trained.
// Asked a second time, the job ends at once.

import type { Digest } from '@thaw/common/data/digest.ts';
import { noSums } from '@thaw/common/evaluation/step-figures.ts';
import { cancel } from '../membership/failing.ts';
import type { CoreEvent, Decision } from '../state/events.ts';
import { allResults } from '../state/pending.ts';
import { scheduleOf } from '../state/snapshot.ts';
import type { JobState, Snapshot, TrainWork } from '../state/state.ts';

/** Begins an ordered end. The rest follows from `stopping` in the state, which halts training. */
export function onStop(
  state: JobState,
  now: number,
  { reason }: Extract<CoreEvent, { readonly kind: 'stop' }>,
): Decision {
  if (isNothingToStore(state) || state.stopping?.next === 'end') return cancel(state, now, reason);
  const stopping = { reason, next: 'end' } as const;
  return { state: { ...state, stopping, reason: 'storing a snapshot before the end' }, effects: [] };
}

/** Whether nothing was trained since the newest snapshot. */
export function isNothingToStore(state: JobState): boolean {
  return state.directive === null || (!isTraining(state) && state.cursor.step <= newestStep(state));
}

/**
 * Whether the newest snapshot has all that was trained. An older one may be stored while training halts, and members
 * that have not said where they stand may have trained more.
 */
export function isAllStored(state: JobState): boolean {
  const { directive, generation, cursor } = state;
  const isHalting = directive?.work.kind === 'halt' && generation !== null && allResults(state, generation) === null;
  return !isHalting && cursor.step <= newestStep(state);
}

/**
 * Whether the state of training that was halted after `step` is stored, or about to be. Answers to a snapshot of this
 * step prove nothing, because a member that was halted a step earlier gives none.
 */
export function isStoredUpTo(state: JobState, step: number): 'stored' | 'being stored' | null {
  if (step <= newestStep(state)) return 'stored';
  return state.pending.writing.some((snapshot) => snapshot.step === step) ? 'being stored' : null;
}

/** Makes a snapshot of the state that one member has stored while all of them are halted. */
export function snapshotOfHalt(
  state: JobState,
  now: number,
  { train, stored }: { readonly train: TrainWork; readonly stored: Snapshot['state'] },
): Decision {
  const { jobDigest } = state.plan;
  const sums = train.soFar ?? noSums;
  const step = train.firstStep - 1;
  const snapshot: Snapshot = {
    ...{ jobDigest, state: { ...stored, digest: stored.digest as Digest }, step, sums },
    ...{ schedule: scheduleOf(state), pauseSeconds: 0, at: now },
  };
  const pending = { ...state.pending, writing: [...state.pending.writing, snapshot] };
  return { state: { ...state, pending }, effects: [{ kind: 'keepSnapshot', snapshot }] };
}

function isTraining({ directive }: JobState): boolean {
  return directive !== null && 'train' in directive.work;
}

function newestStep({ restorePoints }: JobState): number {
  return restorePoints[0]?.step ?? 0;
}

// Halts and resumes training. Every member of the next generation reports its last step and applies no more steps of
// the previous generation. A round cannot start until all members have contributed to the previous one, so members are
// at most one round apart. One of the leading members sends its state to lagging and new members. Only the round in
// progress is lost: one step, unless the stage takes local steps.

import { canonicalJson, type Digest } from '@thaw/common/data/digest.ts';
import { invariant } from '@thaw/common/errors/thaw-error.ts';
import type { Halted__Output } from '@thaw/proto/gen/thaw/v1/Halted.ts';
import { dropPendingCheckpoints } from '../checkpoints/checkpoints.ts';
import { describeDivergence } from '../checkpoints/divergence.ts';
import { checkpointOfHalt, isStoredUpTo } from '../checkpoints/stopping.ts';
import { isGeneration } from '../membership/choose-members.ts';
import { issueDirective } from '../membership/directive.ts';
import { failWith } from '../membership/failing.ts';
import { formGeneration, recordGeneration } from '../membership/generation.ts';
import { isReceivingState } from '../membership/state-transfer.ts';
import { directTraining } from '../stages/progression.ts';
import { unstoredBestEpoch } from '../state/best-epoch.ts';
import { record } from '../state/event-log.ts';
import type { Decision } from '../state/events.ts';
import type { Generation, Member } from '../state/member.ts';
import type { Interrupted, JobState, Result, TrainWork, Work } from '../state/state.ts';
import { onTrainingStopped, rollBackToCheckpoint } from './suspending.ts';

/** The training that is halted, or would be; null while no training is in progress. */
export function interruptedBy({ directive, generation }: JobState): Omit<Interrupted, 'reason'> | null {
  if (!directive || !generation) return null;
  const { work } = directive;
  if ('from' in work) return work;
  if (work.kind !== 'train' && work.kind !== 'pass') return null;
  const { train } = work;
  const from = generation.members.map(({ incarnation }) => incarnation).filter((one) => !isReceivingState(train, one));
  return { train, from };
}

export interface Halting {
  readonly interrupted: Omit<Interrupted, 'reason'>;
  /** Members of the next generation. */
  readonly chosen: readonly Member[];
  /** Human-readable reason for the halt. */
  readonly reason: string;
}

export function halt(state: JobState, now: number, { interrupted, chosen, reason }: Halting): Decision {
  if (chosen.length === 0) return rollBackToCheckpoint(state, now);
  const { train, from } = interrupted;
  const formed = nextGeneration(state, chosen, train);
  return issueDirective({ ...formed, reason: `pausing training ${reason}` }, { kind: 'halt', reason, train, from });
}

/** Forms the next generation. Unfinished checkpoints are dropped only if the membership changes. */
function nextGeneration(state: JobState, chosen: readonly Member[], { firstStep }: TrainWork): JobState {
  const formed = formGeneration(state, chosen, firstStep);
  return isGeneration(state, chosen) ? formed : dropPendingCheckpoints(formed);
}

/** Continues after all members of the new generation have halted and reported their steps. */
export function onHalted(
  state: JobState,
  now: number,
  work: Extract<Work, { kind: 'halt' }>,
  results: readonly Result[],
): Decision {
  return resumeFromPositions(state, now, work, stepsReached(state.generation as Generation, work, results));
}

/** Continues after the old generation has halted as planned and reported its steps. New trainers hold no state. */
export function onHaltedAsPlanned(state: JobState, now: number, { interrupted, chosen, reason }: Halting): Decision {
  const trained = state.generation as Generation;
  const results = trained.members.map(({ incarnation }) => state.pending.results[incarnation]);
  const before = stepsReached(trained, interrupted, results);
  const formed = nextGeneration(state, chosen, interrupted.train);
  const positions = chosen.map(
    ({ incarnation, name }) =>
      before.find((position) => position.incarnation === incarnation) ?? { ...noPosition, incarnation, name },
  );
  return resumeFromPositions(formed, now, { ...interrupted, reason }, positions);
}

/** Continues from the latest step that any member has applied. `positions` has one entry per member. */
function resumeFromPositions(
  state: JobState,
  now: number,
  work: Interrupted,
  positions: readonly MemberPosition[],
): Decision {
  const generation = state.generation as Generation;
  const ahead = Math.max(...positions.map(({ appliedStep }) => appliedStep));
  const leading = positions.filter(({ appliedStep }) => appliedStep === ahead);
  const difference = describeDivergence(
    leading.map(({ name }) => name),
    leading.map(({ sums }) => canonicalJson(sums)),
  );
  if (difference && ahead >= work.train.firstStep) {
    return failWith(state, now, 'StateDiverged', `when training paused after step ${ahead}, ${difference}`);
  }
  const next = ahead < work.train.firstStep ? unchanged(work, positions) : advanced(work, leading);
  const moved: JobState = { ...state, cursor: { ...state.cursor, step: next.train.firstStep - 1 } };
  if (state.stopping !== null) return storeFirst(moved, now, next);
  if (generation.members.length < state.plan.trainersMin) return pause(moved, now);
  return resumeFrom(moved, now, next);
}

interface MemberPosition extends Halted__Output {
  readonly incarnation: string;
  readonly name: string;
}

/** The `appliedStep` of a member without a usable training state. */
const holdsNothing = -1;
const noPosition = { appliedStep: holdsNothing, sums: null, stateBytes: 0 };

/** The last step of each member. Reports from members that were not directed to train these steps are ignored. */
function stepsReached(
  { members }: Generation,
  { train, from }: Omit<Interrupted, 'reason'>,
  results: readonly (Result | undefined)[],
): readonly MemberPosition[] {
  return members.map(({ incarnation, name }, i) => {
    const { appliedStep, sums, stateBytes } = results[i]?.halted ?? noPosition;
    const isPlausible = appliedStep < train.firstStep || (appliedStep <= train.lastStep && sums !== null);
    const isTrusted = from.includes(incarnation) && isPlausible;
    return { incarnation, name, sums, stateBytes, appliedStep: isTrusted ? appliedStep : holdsNothing };
  });
}

interface Continuation {
  /** Human-readable reason for the halt. */
  readonly reason: string;
  readonly train: TrainWork;
  /** Members that already hold the state that `train` starts with. */
  readonly holding: readonly MemberPosition[];
}

/** The next work if steps were applied: training continues after the last step of the `leading` members. */
function advanced({ train, reason }: Interrupted, leading: readonly MemberPosition[]): Continuation {
  const [first] = leading as readonly [MemberPosition];
  return {
    reason,
    train: {
      ...train,
      firstStep: first.appliedStep + 1,
      priorSums: first.sums,
      restoreDigest: '',
      restoring: [],
      resetOptimizer: false,
      transfer: null,
    },
    holding: leading,
  };
}

/**
 * The next work if no step was applied. If all members had to restore a state first, it is unknown which of them did.
 */
function unchanged({ train, reason }: Interrupted, positions: readonly MemberPosition[]): Continuation {
  const isRestoredByAll = train.restoreDigest !== '' && train.restoring.length === 0;
  const holding = positions.filter(
    ({ appliedStep, incarnation }) =>
      !isRestoredByAll && appliedStep === train.firstStep - 1 && !train.restoring.includes(incarnation),
  );
  return { reason, train: { ...train, transfer: null }, holding };
}

function resumeFrom(state: JobState, now: number, next: Continuation): Decision {
  const { train, holding } = next;
  const members = state.generation?.members ?? [];
  const others = members.filter((member) => !holding.some(({ incarnation }) => incarnation === member.incarnation));
  const [holder] = holding;
  // No member holds the state, but perhaps all can restore it from where it is stored.
  if (holder === undefined)
    return train.restoreDigest === ''
      ? rollBackToCheckpoint(state, now)
      : resumeTraining(state, now, { ...next, train: restoredByAll(train) });
  if (others.length === 0) return resumeTraining(state, now, { ...next, train: restored(train) });
  if (train.restoreDigest !== '') {
    const restoring = others.map(({ incarnation }) => incarnation);
    return resumeTraining(state, now, { ...next, train: { ...train, restoring } });
  }
  const to = others.map(({ incarnation }) => incarnation);
  const transfer = { from: holder.incarnation, to, done: [], bytes: holder.stateBytes };
  return resumeTraining(state, now, { ...next, train: { ...restored(train), transfer } });
}

function restoredByAll(train: TrainWork): TrainWork {
  return { ...train, restoring: [] };
}

/** The same training for members that already hold the state that it starts with. */
function restored(train: TrainWork): TrainWork {
  return { ...train, restoreDigest: '', restoring: [] };
}

/** Assigns the storing of the halted state to the first member that holds it. */
function halted(state: JobState, { train, holding, reason }: Continuation): Interrupted & { readonly member: number } {
  const [holder] = holding;
  const member = state.generation?.members.findIndex(({ incarnation }) => incarnation === holder?.incarnation) ?? 0;
  return { member, reason, train, from: holding.map(({ incarnation }) => incarnation) };
}

export function onHaltStored(
  state: JobState,
  now: number,
  work: Extract<Work, { kind: 'storeHalted' }>,
  { stored }: Result,
): Decision {
  invariant(stored != null, 'a member that stores its state must report the digest');
  // The report of the best epoch was lost with a connection. A new directive makes its member repeat it.
  if (unstoredBestEpoch(state) !== null) return issueDirective(state, work);
  const { digest, bytes } = stored;
  return checkpointOfHalt(state, now, { train: work.train, stored: { digest: digest as Digest, bytes } });
}

function resumeTraining(
  state: JobState,
  now: number,
  { train, reason }: Pick<Continuation, 'train' | 'reason'>,
): Decision {
  const generation = { ...(state.generation as Generation), firstStep: train.firstStep };
  return directTraining(recordGeneration({ ...state, generation }, now, reason), train);
}

/** Checkpoints the halted state, if necessary, before the pending shutdown, suspension or wait. */
function storeFirst(state: JobState, now: number, next: Continuation): Decision {
  const stored = isStoredUpTo(state, next.train.firstStep - 1);
  if (stored === 'being stored') return { state, effects: [] };
  if (stored || next.holding.length === 0) return onTrainingStopped(state, now);
  return issueDirective(state, { kind: 'storeHalted', ...halted(state, next) });
}

function pause(state: JobState, now: number): Decision {
  const count = state.generation?.members.length ?? 0;
  const reason = `only ${count} of the required ${state.plan.trainersMin} trainers left`;
  const { step } = state.cursor;
  const paused = record({ ...state, reason: `paused: ${reason}` }, now, { kind: 'trainingPaused', reason, step });
  return { state: paused, effects: [] };
}

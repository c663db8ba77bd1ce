// Decides when a checkpoint is taken and when it becomes the restore point. A plan makes all members checkpoint after
// the same step; they also checkpoint at the end of each epoch. The restore point advances only when all members report
// the same digest and the checkpoint's metadata file is stored.

import { canonicalJson, type Digest } from '@thaw/common/data/digest.ts';
import type { Plan } from '@thaw/proto/gen/thaw/v1/Plan.ts';
import type { SnapshotTaken__Output } from '@thaw/proto/gen/thaw/v1/SnapshotTaken.ts';
import { chosenMembers } from '../membership/choose-members.ts';
import { directedMembers } from '../membership/directive.ts';
import { fail } from '../membership/failing.ts';
import { formGeneration } from '../membership/generation.ts';
import { scheduleOf, statesIn } from '../state/checkpoint.ts';
import { record } from '../state/event-log.ts';
import type { CoreEvent, Decision } from '../state/events.ts';
import { followedBy } from '../state/events.ts';
import { referenced } from '../state/references.ts';
import type { Checkpoint, RestorePoint, Schedule } from '../state/state.ts';
import { isTerminal, type JobState } from '../state/state.ts';
import { describeDivergence } from './divergence.ts';

/** Number of restore points to retain: the newest, and the previous one in case the newest is corrupt. */
export const restorePointsMax = 2;

/** Number of directives whose schedules are remembered, for checkpoints that are still being stored. */
export const schedulesKeptMax = 4;

/** Asks for a checkpoint after the next step that all members can agree on; only one plan is open at a time. */
export function openCheckpointPlan(state: JobState): Decision {
  if (state.openPlan || state.directive?.work.kind !== 'train' || isTerminal(state)) return { state, effects: [] };
  const number = state.plansIssued + 1;
  const to = directedMembers(state);
  const opened: JobState = { ...state, plansIssued: number, openPlan: { number, kind: 'snapshot', member: 0 } };
  return { state: opened, effects: [{ kind: 'plan', to }] };
}

/** The message of the open plan; null while none is open. */
export function planMessage(state: JobState): Plan | null {
  const { term, openPlan } = state;
  if (!openPlan) return null;
  const { number } = openPlan;
  if (openPlan.kind === 'halt')
    return { term, number, halt: { revision: openPlan.revision, nextShards: nextShards(state) } };
  return { term, number, snapshot: { member: openPlan.member } };
}

/** Number of shards that each current member will host after the planned change. */
function nextShards(state: JobState): number[] {
  const chosen = chosenMembers(state);
  if (chosen.length === 0) return [];
  const next = formGeneration(state, chosen, 0).generation;
  const hosts = next?.shardOwners.map((owner) => next.members[owner]?.incarnation) ?? [];
  const members = state.generation?.members ?? [];
  return members.map(({ incarnation }) => hosts.filter((host) => host === incarnation).length);
}

/**
 * Records the job's progress (its `Schedule`) when a directive is issued, for checkpoints taken under that directive.
 */
export function withSchedule(state: JobState): JobState {
  const { pending, directive } = state;
  if (!directive) return state;
  const schedules = [...pending.schedules, { revision: directive.revision, schedule: scheduleOf(state) }];
  const kept = schedules.slice(-schedulesKeptMax);
  const oldest = kept[0]?.revision ?? 0;
  const isKept = ({ revision }: { readonly revision: number }): boolean => revision >= oldest;
  const late = pending.snapshots.filter((one) => !isKept(one)).flatMap((one) => Object.values(one.answers));
  const snapshots = pending.snapshots.filter(isKept);
  return withDropped({ ...state, pending: { ...pending, schedules: kept, snapshots } }, late);
}

export function onCheckpointTaken(state: JobState, now: number, from: string, taken: SnapshotTaken__Output): Decision {
  const members = state.generation?.members ?? [];
  const isMember = members.some(({ incarnation }) => incarnation === from);
  const isBeingWritten = state.pending.writing.some(({ step }) => step === taken.step);
  const schedule = state.pending.schedules.find(({ revision }) => revision === taken.revision)?.schedule;
  const newest = state.restorePoints[0]?.step ?? 0;
  if (!isMember || !schedule || isTerminal(state) || taken.step <= newest || isBeingWritten)
    return { state: withDropped(state, [taken]), effects: [] };
  const { revision, step } = taken;
  const isSame = (one: { readonly revision: number; readonly step: number }): boolean =>
    one.revision === revision && one.step === step;
  const before = state.pending.snapshots.find(isSame)?.answers ?? {};
  const replies = { ...before, [from]: before[from] ?? taken };
  const others = state.pending.snapshots.filter((one) => !isSame(one));
  const all = members.flatMap(({ incarnation }) => replies[incarnation] ?? []);
  const snapshots = all.length < members.length ? [...others, { revision, step, answers: replies }] : others;
  const noted: JobState = { ...state, pending: { ...state.pending, snapshots } };
  return all.length < members.length ? { state: noted, effects: [] } : onAllTaken(noted, now, schedule, all);
}

/** Verifies a checkpoint that all members have reported, in member order, and requests that its file be stored. */
function onAllTaken(state: JobState, now: number, schedule: Schedule, all: readonly SnapshotTaken__Output[]): Decision {
  const names = state.generation?.members.map(({ name }) => name) ?? [];
  const [{ step, plan, digest, sums }] = all as [SnapshotTaken__Output];
  const difference = describeDivergence(
    names,
    all.map((one) => `${one.digest} (${canonicalJson(one.sums)})`),
  );
  if (difference) {
    const message = `in the checkpoint at step ${step}, ${difference}`;
    const failed = fail(withDropped(state, all), now, { code: 'StateDiverged', message });
    return followedBy(failed, (given) => discardDropped(given, step));
  }
  const isCarriedOut = state.openPlan?.kind === 'snapshot' && plan >= state.openPlan.number;
  const openPlan = isCarriedOut ? null : state.openPlan;
  const stored = all.find(({ bytes }) => bytes > 0);
  if (!stored || !sums) return { state: { ...state, openPlan }, effects: [] };
  const { jobDigest } = state.plan;
  const of = { digest: digest as Digest, bytes: stored.bytes };
  const pauseSeconds = Math.max(...all.map((one) => one.pauseSeconds));
  const snapshot: Checkpoint = { jobDigest, state: of, step, sums, schedule, pauseSeconds, at: now };
  const pending = { ...state.pending, writing: [...state.pending.writing, snapshot] };
  return { state: { ...state, openPlan, pending }, effects: [{ kind: 'keepSnapshot', snapshot }] };
}

/** Drops the open plan and all unfinished checkpoints when their generation ends. Later reports are ignored. */
export function dropPendingCheckpoints(state: JobState): JobState {
  const replies = state.pending.snapshots.flatMap((one) => Object.values(one.answers));
  const pending = { ...state.pending, snapshots: [], schedules: [] };
  return withDropped({ ...state, openPlan: null, pending }, replies);
}

/** Marks the training states that these reports stored as abandoned, for discardDropped() to delete. */
function withDropped(state: JobState, replies: readonly SnapshotTaken__Output[]): JobState {
  const stored = replies.filter(({ bytes }) => bytes > 0).map(({ digest, step }) => ({ digest, step }));
  if (stored.length === 0) return state;
  return { ...state, pending: { ...state.pending, dropped: [...state.pending.dropped, ...stored] } };
}

/** Deletes abandoned states up to this step, unless something else has the same digest. */
function discardDropped(state: JobState, upTo: number): Decision {
  const due = state.pending.dropped.filter(({ step }) => step <= upTo);
  const needed = referenced(state);
  const useless = new Set(due.map(({ digest }) => digest).filter((digest) => !needed.has(digest)));
  const dropped = state.pending.dropped.filter(({ step }) => step > upTo);
  return {
    state: { ...state, pending: { ...state.pending, dropped } },
    effects: [...useless].map((digest) => ({ kind: 'discard', digest })),
  };
}

/** Advances the restore point once the checkpoint's file is on disk. No other function advances it. */
export function onCheckpointStored(
  state: JobState,
  now: number,
  { digest, snapshot }: Extract<CoreEvent, { readonly kind: 'snapshotKept' }>,
): Decision {
  const { step, schedule, pauseSeconds } = snapshot;
  if (isTerminal(state)) return { state, effects: [] };
  const writing = state.pending.writing.filter((one) => one.step !== step);
  // Concurrent checkpoint writes can finish out of order.
  if (step <= (state.restorePoints[0]?.step ?? 0)) {
    return { state: { ...state, pending: { ...state.pending, writing } }, effects: [{ kind: 'discard', digest }] };
  }
  const { stage, epoch } = schedule.cursor;
  const point: RestorePoint = { digest, stage, epoch, step, states: statesIn(snapshot) };
  const restorePoints = [point, ...state.restorePoints].slice(0, restorePointsMax);
  // Checkpoints of older directives are now obsolete.
  const schedules = state.pending.schedules.filter((one) => one.schedule.cursor.step >= schedule.cursor.step);
  const pending = { ...state.pending, writing, schedules };
  const { bytes } = snapshot.state;
  const position = { stage, epoch, step };
  const { state: cleaned, effects } = discardDropped({ ...state, restorePoints, pending }, step);
  const moved = record(cleaned, now, {
    kind: 'snapshotStored',
    ...position,
    digest,
    bytes,
    pauseSeconds,
  });
  return { state: moved, effects };
}

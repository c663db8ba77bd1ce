// Decides when a checkpoint is taken and when it becomes the restore point. A sync point makes all members checkpoint after
// the same step; they also checkpoint at the end of each epoch. The restore point advances only when all members report
// the same digest, and the state, the best epoch that it refers to and the checkpoint's metadata file are stored.

import { canonicalJson, type Digest } from '@thaw/common/data/digest.ts';
import type { CheckpointTaken__Output } from '@thaw/proto/gen/thaw/v1/CheckpointTaken.ts';
import type { SyncPoint } from '@thaw/proto/gen/thaw/v1/SyncPoint.ts';
import { uploadLagMax } from '@thaw/schedule/upload-lag.ts';
import { noSums } from '@thaw/tasks/evaluation/step-metrics.ts';
import { chosenMembers } from '../membership/choose-members.ts';
import { directedMembers } from '../membership/directive.ts';
import { fail } from '../membership/failing.ts';
import { formGeneration } from '../membership/generation.ts';
import { unstoredBestEpoch } from '../state/best-epoch.ts';
import { restorePointOf, scheduleOf } from '../state/checkpoint.ts';
import { record } from '../state/event-log.ts';
import { type CoreEvent, type Decision, type Effect, followedBy } from '../state/events.ts';
import { referenced } from '../state/references.ts';
import { type Checkpoint, isTerminal, type JobState, type Pending } from '../state/state.ts';
import { describeDivergence } from './divergence.ts';

/** Number of restore points to retain: the newest, and the previous one in case the newest is corrupt. */
export const restorePointsMax = 2;

/** Number of directives whose schedules are remembered, for checkpoints that are still being stored. */
export const schedulesKeptMax = 2 * uploadLagMax;

/** Asks for a checkpoint after the next step that all members can agree on; only one sync point is open at a time. */
export function requestCheckpoint(state: JobState): Decision {
  if (state.syncPoint || state.directive?.work.kind !== 'train' || isTerminal(state)) return { state, effects: [] };
  const number = state.syncPointsIssued + 1;
  const to = directedMembers(state);
  const opened: JobState = { ...state, syncPointsIssued: number, syncPoint: { number, kind: 'checkpoint', member: 0 } };
  return { state: opened, effects: [{ kind: 'syncPoint', to }] };
}

/** The message of the open sync point; null while none is open. */
export function syncPointMessage(state: JobState): SyncPoint | null {
  const { term, syncPoint } = state;
  if (!syncPoint) return null;
  const { number } = syncPoint;
  if (syncPoint.kind === 'halt')
    return { term, number, halt: { revision: syncPoint.revision, nextShards: nextShards(state) } };
  return { term, number, checkpoint: { member: syncPoint.member } };
}

/** Number of shards that each current member will host after the planned change. */
function nextShards(state: JobState): number[] {
  const chosen = chosenMembers(state);
  if (chosen.length === 0) return [];
  const next = formGeneration(state, chosen, 0).generation;
  const owners = next?.shardOwners.map((owner) => next.members[owner]?.incarnation) ?? [];
  const members = state.generation?.members ?? [];
  return members.map(
    ({ incarnation }) => owners.filter((incarnationOfShard) => incarnationOfShard === incarnation).length,
  );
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
  const late = pending.checkpoints.filter((one) => !isKept(one)).flatMap((one) => Object.values(one.reports));
  const checkpoints = pending.checkpoints.filter(isKept);
  return withDropped({ ...state, pending: { ...pending, schedules: kept, checkpoints } }, late);
}

export function onCheckpointTaken(
  state: JobState,
  now: number,
  from: string,
  taken: CheckpointTaken__Output,
): Decision {
  const { revision, step } = taken;
  const { pending } = state;
  const isMember = state.generation?.members.some(({ incarnation }) => incarnation === from);
  const isKnown = pending.schedules.some((one) => one.revision === revision);
  if (!isMember || !isKnown || isTerminal(state) || !isNew(state, step))
    return { state: withDropped(state, [taken]), effects: [] };
  const before = pending.checkpoints.find((one) => one.revision === revision && one.step === step);
  const checkpoint = { revision, step, reports: { [from]: taken, ...before?.reports } };
  const checkpoints = [...pending.checkpoints.filter((one) => one !== before), checkpoint];
  const noted: JobState = { ...state, pending: { ...pending, checkpoints } };
  const all = allReports(noted, checkpoint);
  return all ? onAllTaken(noted, now, all) : { state: noted, effects: [] };
}

type Reported = Pending['checkpoints'][number];
type Reports = readonly [CheckpointTaken__Output, ...CheckpointTaken__Output[]];

function isNew({ restorePoints, pending }: JobState, step: number): boolean {
  return step > (restorePoints[0]?.step ?? 0) && !pending.writing.some((one) => one.step === step);
}

/** The reports of all members, in member order; null while one is missing. */
function allReports({ generation }: JobState, { reports }: Reported): Reports | null {
  const [first, ...others] = generation?.members.map(({ incarnation }) => reports[incarnation]) ?? [];
  return first && others.every((one) => one !== undefined) ? [first, ...others] : null;
}

/** Verifies a checkpoint that all members have reported. */
function onAllTaken(state: JobState, now: number, all: Reports): Decision {
  const names = state.generation?.members.map(({ name }) => name) ?? [];
  const [{ step, syncPoint }] = all;
  const difference = describeDivergence(
    names,
    all.map((one) => `${one.stateDigest} (${canonicalJson(one.sums)})`),
  );
  if (difference) {
    const message = `in the checkpoint at step ${step}, ${difference}`;
    const failed = fail(withoutReportsUpTo(state, step), now, { code: 'StateDiverged', message });
    return followedBy(failed, (given) => discardDropped(given, step));
  }
  const isCarriedOut = state.syncPoint?.kind === 'checkpoint' && syncPoint >= state.syncPoint.number;
  return writeCompleteCheckpoints({ ...state, syncPoint: isCarriedOut ? null : state.syncPoint }, now);
}

/** Requests the files of the verified checkpoints whose states are all stored. */
export function writeCompleteCheckpoints(state: JobState, now: number): Decision {
  let { pending } = state;
  const effects: Effect[] = [];
  for (const reported of state.pending.checkpoints) {
    const checkpoint = completeCheckpoint({ ...state, pending }, reported, now);
    if (!checkpoint) continue;
    const checkpoints = pending.checkpoints.filter((one) => one !== reported);
    pending = { ...pending, checkpoints, writing: [...pending.writing, checkpoint] };
    effects.push({ kind: 'storeCheckpoint', checkpoint });
  }
  return { state: { ...state, pending }, effects };
}

function completeCheckpoint(state: JobState, reported: Reported, now: number): Checkpoint | null {
  const all = allReports(state, reported);
  const stored = all?.find(({ bytes }) => bytes > 0);
  const position = stored && isNew(state, stored.step) && positionOf(state, stored);
  if (!all || !stored || !position) return null;
  return {
    jobDigest: state.plan.jobDigest,
    engine: state.engine,
    state: { digest: stored.digest as Digest, bytes: stored.bytes },
    step: stored.step,
    ...position,
    pauseSeconds: Math.max(...all.map((one) => one.pauseSeconds)),
    at: now,
  };
}

/**
 * The schedule and sums with which a checkpoint resumes, or null while that schedule's best epoch is not stored. It
 * never will be if a better epoch came before its upload. The end of that better epoch is also the start of the next
 * one, whose schedule refers to no other state.
 */
function positionOf(
  { pending }: JobState,
  taken: CheckpointTaken__Output,
): Pick<Checkpoint, 'sums' | 'schedule'> | null {
  const { revision, step, sums } = taken;
  const schedule = pending.schedules.find((one) => one.revision === revision)?.schedule;
  if (!schedule || !sums) return null;
  if (unstoredBestEpoch(schedule) === null) return { sums, schedule };
  const { stage, epoch } = schedule.cursor;
  const next = pending.schedules
    .map((one) => one.schedule)
    .find(({ cursor }) => cursor.stage === stage && cursor.epoch === epoch + 1 && cursor.step === step);
  return next && unstoredBestEpoch(next) === null ? { sums: noSums, schedule: next } : null;
}

/** Abandons the unfinished checkpoints up to a step. */
function withoutReportsUpTo(state: JobState, step: number): JobState {
  const { pending } = state;
  const replies = pending.checkpoints.filter((one) => one.step <= step).flatMap((one) => Object.values(one.reports));
  const checkpoints = pending.checkpoints.filter((one) => one.step > step);
  return withDropped({ ...state, pending: { ...pending, checkpoints } }, replies);
}

/** Drops the open sync point and all unfinished checkpoints when their generation ends. Later reports are ignored. */
export function dropPendingCheckpoints(state: JobState): JobState {
  const replies = state.pending.checkpoints.flatMap((one) => Object.values(one.reports));
  const pending = { ...state.pending, checkpoints: [], schedules: [] };
  return withDropped({ ...state, syncPoint: null, pending }, replies);
}

/** Marks the training states that these reports stored as abandoned, for discardDropped() to delete. */
export function withDropped(
  state: JobState,
  replies: readonly Pick<CheckpointTaken__Output, 'digest' | 'bytes' | 'step'>[],
): JobState {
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
  { digest, checkpoint }: Extract<CoreEvent, { readonly kind: 'checkpointStored' }>,
): Decision {
  const { step, schedule, pauseSeconds } = checkpoint;
  if (isTerminal(state)) return { state, effects: [] };
  const writing = state.pending.writing.filter((one) => one.step !== step);
  // Concurrent checkpoint writes can finish out of order.
  if (step <= (state.restorePoints[0]?.step ?? 0)) {
    return { state: { ...state, pending: { ...state.pending, writing } }, effects: [{ kind: 'discard', digest }] };
  }
  const { stage, epoch } = schedule.cursor;
  const restorePoints = [restorePointOf(digest, checkpoint), ...state.restorePoints].slice(0, restorePointsMax);
  // Checkpoints of older directives are now obsolete.
  const schedules = state.pending.schedules.filter((one) => one.schedule.cursor.step >= schedule.cursor.step);
  const pending = { ...state.pending, writing, schedules };
  const { bytes } = checkpoint.state;
  const position = { stage, epoch, step };
  const { state: cleaned, effects } = discardDropped(
    withoutReportsUpTo({ ...state, restorePoints, pending }, step),
    step,
  );
  const moved = record(cleaned, now, {
    kind: 'snapshotStored',
    ...position,
    digest,
    bytes,
    pauseSeconds,
  });
  return { state: moved, effects };
}

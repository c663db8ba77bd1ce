// Plans the shard owners of the next stage if that streams compact copies, so that trainers can fetch their copies while they
// start and during the current stage (ADR 52). New generations start from these owners, so the same trainers get exactly these shards.

import type { Prefetch } from '@thaw/proto/gen/thaw/v1/Prefetch.ts';
import type { Member } from '../state/member.ts';
import type { JobState } from '../state/state.ts';
import { joiningMembers, sortedByIncarnation, wantedMembers, wantedNow } from './choose-members.ts';
import { assignOwners } from './generation.ts';
import { hasUnsharedFeatures, isPassDue } from './group-size.ts';

type PlannedMember = Pick<Member, 'incarnation' | 'name' | 'node' | 'slowdown'>;

/** Sets, updates or clears `state.prefetch`. The field keeps its identity unless the owners change. */
export function withPrefetch(state: JobState, before: Pick<JobState, 'generation'>): JobState {
  const { prefetch, ...others } = state;
  // The plan lasts until its trainers have joined the stage.
  if (prefetch?.stage === state.cursor.stage && joiningMembers(state).length > 0) return state;
  const next = { ...state, cursor: { ...state.cursor, stage: state.cursor.stage + 1 } };
  const members = isPrefetchUseful(state, next) ? plannedMembers(next) : [];
  if (members.length === 0) return prefetch ? others : state;
  const hasSameMembers =
    prefetch?.stage === next.cursor.stage &&
    prefetch.members.length === members.length &&
    members.every(({ incarnation }, i) => prefetch.members[i]?.incarnation === incarnation);
  // New speeds change the owners too, and come with a new generation.
  if (hasSameMembers && state.generation === before.generation) return state;
  const owners = assignOwners(state, members);
  if (hasSameMembers && owners.shardOwners.join() === prefetch.shardOwners.join()) return state;
  return { ...state, prefetch: { stage: next.cursor.stage, ...owners } };
}

/** Without room in the store, the disks are needed. */
function isPrefetchUseful(state: JobState, next: JobState): boolean {
  const [current, following] = [state, next].map(({ plan, cursor }) => plan.stages[cursor.stage]?.streamsCopies);
  return !current && !!following && !hasUnsharedFeatures(next);
}

/**
 * The trainers that are ready, and then those that are starting. While the job starts, placeholders hold the shards of the
 * replicas that have not connected yet, so that the first trainers do not fetch them.
 */
function plannedMembers(state: JobState): readonly PlannedMember[] {
  const starting = state.members.filter(({ ready, leaving }) => !ready && leaving === undefined);
  const ready = wantedMembers(state).slice(0, state.plan.shards);
  const free = Math.max(0, Math.min(wantedNow(state), state.plan.shards) - ready.length);
  const connected = sortedByIncarnation([...ready, ...starting.slice(0, free)]);
  const missing = connected.length > 0 && isStarting(state) ? Math.max(0, free - starting.length) : 0;
  return [...connected, ...Array.from({ length: missing }, (_, i) => ({ incarnation: `missing-${i}`, name: '' }))];
}

const isStarting = (state: JobState): boolean => state.directive === null || isPassDue(state);

/** The part of a Welcome that tells a trainer what to fetch. */
export function prefetchMessage({ prefetch, cursor }: JobState, incarnation: string): { prefetch?: Prefetch } {
  const rank = prefetch?.members.findIndex((member) => member.incarnation === incarnation) ?? -1;
  if (!prefetch || rank < 0 || prefetch.stage <= cursor.stage) return {};
  return { prefetch: { stage: prefetch.stage, rank, shardOwners: [...prefetch.shardOwners] } };
}

/** The same part of a directive. The extraction pass needs the store itself, and may still be making the copies. */
export function directedPrefetch(state: JobState, incarnation: string): { prefetch?: Prefetch } {
  return isStarting(state) ? {} : prefetchMessage(state, incarnation);
}

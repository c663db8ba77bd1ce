// Plans the shard owners of the next stage if that streams compact copies, so that trainers can fetch their copies during the
// current one (ADR 52). New generations start from these owners, so the same trainers get exactly these shards.

import type { Directive } from '@thaw/proto/gen/thaw/v1/Directive.ts';
import type { Generation } from '../state/member.ts';
import type { JobState } from '../state/state.ts';
import { joiningMembers, wantedMembers } from './choose-members.ts';
import { formGeneration } from './generation.ts';
import { hasUnsharedFeatures, isPassDue } from './group-size.ts';

/** Sets, updates or clears `state.prefetch`. The field keeps its identity unless the owners change. */
export function withPrefetch(state: JobState, before: Pick<JobState, 'generation'>): JobState {
  const { prefetch, ...others } = state;
  // The plan lasts until its trainers have joined the stage.
  if (prefetch?.stage === state.cursor.stage && joiningMembers(state).length > 0) return state;
  const next = { ...state, cursor: { ...state.cursor, stage: state.cursor.stage + 1 } };
  const members = isPrefetchUseful(state, next) ? wantedMembers(next) : [];
  if (members.length === 0) return prefetch ? others : state;
  const hasSameMembers =
    prefetch?.stage === next.cursor.stage &&
    prefetch.members.length === members.length &&
    members.every(({ incarnation }, i) => prefetch.members[i]?.incarnation === incarnation);
  // New speeds change the owners too, and come with a new generation.
  if (hasSameMembers && state.generation === before.generation) return state;
  const { members: planned, shardOwners } = formGeneration(state, members, 0).generation as Generation;
  if (hasSameMembers && shardOwners.join() === prefetch.shardOwners.join()) return state;
  return { ...state, prefetch: { stage: next.cursor.stage, members: planned, shardOwners } };
}

/** During the pass, copies are still missing and trainers still arrive. Without room in the store, the disks are needed. */
function isPrefetchUseful(state: JobState, next: JobState): boolean {
  const [current, following] = [state, next].map(({ plan, cursor }) => plan.stages[cursor.stage]?.streamsCopies);
  return !current && !!following && state.directive !== null && !isPassDue(state) && !hasUnsharedFeatures(next);
}

/** The part of a directive that tells a trainer what to fetch. */
export function prefetchMessage({ prefetch, cursor }: JobState, incarnation: string): Pick<Directive, 'prefetch'> {
  const rank = prefetch?.members.findIndex((member) => member.incarnation === incarnation) ?? -1;
  if (!prefetch || rank < 0 || prefetch.stage <= cursor.stage) return {};
  return { prefetch: { stage: prefetch.stage, rank, shardOwners: [...prefetch.shardOwners] } };
}

// A generation is a numbered trainer group: the members that train together and the shards that each one hosts.

import { record } from '../state/event-log.ts';
import type { Generation, Member } from '../state/member.ts';
import type { JobState } from '../state/state.ts';
import { assignShards } from './assignment.ts';

/** Forms the next generation from these members. */
export function formGeneration(
  { isUnbalanced: _, ...state }: JobState,
  members: readonly Member[],
  firstStep: number,
): JobState {
  const number = (state.generation?.number ?? 0) + 1;
  return { ...state, generation: { number, ...assignOwners(state, members), firstStep } };
}

/** Gives the shards to these members, and moves as few as possible from their current or planned owners. */
export function assignOwners(
  { prefetch, generation, plan }: JobState,
  members: readonly Pick<Member, 'incarnation' | 'name' | 'node' | 'slowdown'>[],
): Pick<Generation, 'members' | 'shardOwners'> {
  const base = prefetch ?? generation;
  const previousOwners = base?.shardOwners.map((owner) => base.members[owner]?.incarnation ?? '') ?? null;
  const incarnations = members.map(({ incarnation }) => incarnation);
  // In the extraction pass there may be more members than shards.
  const owners = assignShards(
    previousOwners,
    incarnations.slice(0, plan.shards),
    plan.shards,
    members.map(({ slowdown = 1 }) => slowdown),
  );
  return {
    members: members.map(({ incarnation, name, node }) => ({ incarnation, name, ...(node && { node }) })),
    shardOwners: owners.map((owner) => incarnations.indexOf(owner)),
  };
}

/** Logs a generation once it trains. One that was replaced before it trained is not logged. */
export function recordGeneration(state: JobState, now: number, reason: string): JobState {
  const { generation } = state;
  if (!generation) return state;
  return record(state, now, {
    kind: 'generationStarted',
    generation: generation.number,
    trainers: generation.members.map(({ name }) => name),
    shardOwners: generation.shardOwners,
    firstStep: generation.firstStep,
    reason,
  });
}

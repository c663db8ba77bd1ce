// Shards follow the trainers' measured speeds, because every step waits for the slowest member. The weights do not depend
// on the assignment.

import type { JobState } from '../state/state.ts';
import { balancedLoads } from './assignment.ts';
import { isGeneration, isTraining } from './choose-members.ts';
import { formGeneration } from './generation.ts';

/** Converts times for the same work into multiples of their median. One within `tolerance` of the median becomes 1. */
export function slowdownsOf(seconds: readonly number[], tolerance: number): number[] {
  const median = seconds.toSorted((a, b) => a - b)[(seconds.length - 1) >> 1] as number;
  return seconds.map((one) => (Math.max(one / median, median / one) < tolerance ? 1 : one / median));
}

/** The seconds that a step takes with these numbers of shards, and with the best ones. */
export function stepSecondsWith(loads: readonly number[], shardSeconds: readonly number[], shards: number) {
  const slowest = (some: readonly number[]): number =>
    Math.max(...some.map((load, i) => load * (shardSeconds[i] as number)));
  return { current: slowest(loads), balanced: slowest(balancedLoads(shardSeconds, shards, 0)) };
}

/** Records the slowdowns of some members, by incarnation. regroup.ts then moves the shards. */
export function withSlowdowns(state: JobState, slowdowns: Readonly<Record<string, number>>): JobState {
  const members = state.members.map(({ slowdown: before = 1, ...member }) => {
    const slowdown = slowdowns[member.incarnation] ?? before;
    return slowdown === 1 ? member : { ...member, slowdown };
  });
  const measured = { ...state, members };
  const training = members.filter((member) => isTraining(state, member));
  if (!isGeneration(state, training)) return measured;
  const balanced = formGeneration(measured, training, 0).generation;
  const isBalanced = balanced?.shardOwners.join() === state.generation?.shardOwners.join();
  return isBalanced ? measured : { ...measured, isUnbalanced: true };
}

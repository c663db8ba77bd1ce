// Assigns shards to members, as a pure function of the previous assignment and the sorted members. Loads follow the
// members' speeds, and as few shards as possible move: a member keeps its lowest shards, and orphaned shards fill the gaps.

import { invariant } from '@thaw/common/errors/thaw-error.ts';

/** The incarnation that owns each shard: owners[shard]. */
export type Owners = readonly string[];

/** `slowdowns` has each member's relative time per shard. By default, all are equally fast. */
export function assignShards(
  previous: Owners | null,
  members: readonly string[],
  shards: number,
  slowdowns: readonly number[] = [],
): Owners {
  invariant(members.length > 0 && members.length <= shards, `${members.length} members for ${shards} shards`);
  const loads = targetLoads(previous, members, shards, slowdowns);
  const owners = new Array<string | null>(shards).fill(null);
  for (const [shard, owner] of (previous ?? []).entries()) {
    const left = loads.get(owner) ?? 0;
    if (left === 0) continue;
    owners[shard] = owner;
    loads.set(owner, left - 1);
  }
  const open = members.flatMap((member) => new Array<string>(loads.get(member) ?? 0).fill(member));
  return owners.map((owner) => owner ?? (open.shift() as string));
}

/** Ties go to the members that owned the most shards before, and then to the first ones. */
function targetLoads(
  previous: Owners | null,
  members: readonly string[],
  shards: number,
  slowdowns: readonly number[],
): Map<string, number> {
  const byOwned = members
    .map((member, i) => ({
      member,
      slowdown: slowdowns[i] ?? 1,
      owned: (previous ?? []).filter((owner) => owner === member).length,
    }))
    .sort((a, b) => b.owned - a.owned || (a.member < b.member ? -1 : 1));
  const loads = balancedLoads(
    byOwned.map(({ slowdown }) => slowdown),
    shards,
  );
  return new Map(byOwned.map(({ member }, i) => [member, loads[i] as number]));
}

/** Gives each member `least` shards, and every further shard to the member that would finish it first. */
export function balancedLoads(shardSeconds: readonly number[], shards: number, least = 1): number[] {
  const loads = shardSeconds.map(() => least);
  for (let given = least * loads.length; given < shards; given++) addToEarliest(loads, shardSeconds);
  return loads;
}

/** Adds one unit of work to the load of the member that would finish it first, and returns that member's index. */
export function addToEarliest(loads: number[], unitSeconds: readonly number[]): number {
  const ends = unitSeconds.map((seconds, i) => seconds * ((loads[i] as number) + 1));
  const first = ends.indexOf(Math.min(...ends));
  loads[first] = (loads[first] as number) + 1;
  return first;
}

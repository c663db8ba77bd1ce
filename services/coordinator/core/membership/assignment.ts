// Assigns shards to members, as a pure function of the previous assignment and the sorted members. Loads differ by at
// most one and as few shards as possible move: a member keeps its lowest shards, and orphaned shards fill the gaps.

import { invariant } from '@thaw/common/errors/thaw-error.ts';

/** The incarnation that owns each shard: owners[shard]. */
export type Owners = readonly string[];

export function assignShards(previous: Owners | null, members: readonly string[], shards: number): Owners {
  invariant(members.length > 0 && members.length <= shards, `${members.length} members for ${shards} shards`);
  const loads = targetLoads(previous, members, shards);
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

/**
 * Number of shards per member: floor(V/N) for V shards and N members. The remainder goes to the members that owned the
 * most shards before, with ties broken by member order.
 */
function targetLoads(previous: Owners | null, members: readonly string[], shards: number): Map<string, number> {
  const base = Math.floor(shards / members.length);
  const extra = shards % members.length;
  const owned = (member: string): number => (previous ?? []).filter((owner) => owner === member).length;
  const byOwned = [...members].sort((a, b) => owned(b) - owned(a) || (a < b ? -1 : 1));
  return new Map(byOwned.map((member, i) => [member, base + (i < extra ? 1 : 0)]));
}

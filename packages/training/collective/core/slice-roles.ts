// The tree along which a slice is reduced: parts flow toward its owner, and sums flow back. Normally every member is a
// child of the owner. In a two-level reduction, each node has one relay per slice, which adds its node's parts and passes
// the sum on, so a slice crosses a node's link once in each direction.

import type { Geometry } from './geometry.ts';

/** A member's position in the tree of one slice. */
export interface SliceRole {
  readonly isOwner: boolean;
  /** The member that receives this member's parts: the owner, a relay or a co-owner. Null for a sole owner. */
  readonly parent: number | null;
  /** The members whose parts this member adds to its own. */
  readonly children: readonly number[];
}

/** A member's role in each slice. */
export function rolesOf({ slices, members, nodes }: Geometry, rank: number): SliceRole[] {
  const isOther = (member: number): boolean => member !== rank;
  const everyone = Array.from({ length: members }, (_, member) => member);
  const neighbors = nodes.find((node) => node.includes(rank)) ?? [];
  return slices.map(({ owners, relays }) => {
    const isOwner = owners.includes(rank);
    const parent = owners.find(isOther) ?? null;
    if (!relays) return { isOwner, parent, children: isOwner ? everyone.filter(isOther) : [] };
    const relay = relays[nodes.indexOf(neighbors)] as number;
    if (relay !== rank) return { isOwner, parent: relay, children: [] };
    return { isOwner, parent, children: [...(isOwner ? relays : []), ...neighbors].filter(isOther) };
  });
}

/** Whether the member sums the slice, for everyone or for its node. */
export function isAdding({ isOwner, children }: SliceRole): boolean {
  return isOwner || children.length > 0;
}

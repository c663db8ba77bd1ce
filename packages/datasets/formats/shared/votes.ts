// Combines the labels that several annotators gave to one sample. No result depends on the order of the annotators.

import { groupBy } from '@thaw/common/data/group-by.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';

/** The value of a table cell on which the annotators are tied. */
export const tie: object = Object.freeze({ isTie: true });

export function tieError(location: string): ThawError {
  const remedy = 'add an annotation, delete the wrong one, or mark one as ground truth in Label Studio';
  return new ThawError('DataInvalid', `${location}: the annotators disagree, and no label has a majority; ${remedy}`);
}

/** Returns the first of the most frequent votes; undefined for a tie. */
export function plurality<Vote>(votes: readonly Vote[], keyOf: (vote: Vote) => string): Vote | undefined {
  const [most = [], next = []] = [...groupBy(votes, keyOf).values()].sort((a, b) => b.length - a.length);
  return most.length > next.length ? most[0] : undefined;
}

/**
 * Returns the items that more than half of the annotators chose. Returns undefined if exactly half chose one, or if most
 * chose some item but none has a majority.
 */
export function majorityItems<Item>(
  votes: readonly (readonly Item[])[],
  keyOf: (item: Item) => string,
): Item[] | undefined {
  const distinct = votes.flatMap((items) => [...new Map(items.map((item) => [keyOf(item), item])).values()]);
  const groups = [...groupBy(distinct, keyOf).values()];
  if (groups.some(({ length }) => 2 * length === votes.length)) return undefined;
  const chosen = groups.flatMap((group) => (2 * group.length > votes.length ? group.slice(0, 1) : []));
  return chosen.length > 0 || 2 * votes.filter(({ length }) => length > 0).length < votes.length ? chosen : undefined;
}

export function median(votes: readonly number[]): number {
  const sorted = votes.toSorted((a, b) => a - b);
  return ((sorted[(sorted.length - 1) >> 1] as number) + (sorted[sorted.length >> 1] as number)) / 2;
}

// Finds the samples that are related to those of a split: they share a group, or are copies of each other.

import type { SplitName } from '@thaw/common/data/manifest.ts';
import type { SampleList } from '../sample-list.ts';
import type { LikelyGroups } from './likely-groups.ts';
import type { Duplicates } from './split-duplicates.ts';

/** The split of each sample; null for a sample that is left out. */
export type Assignment = readonly (SplitName | null)[];

/** For each kind of relation, a number per sample that only related samples share; -1 if the sample has none. */
export type Relations = readonly Int32Array[];

export function relationsOf(listed: SampleList, groups: LikelyGroups | null, duplicates?: Duplicates): Relations {
  const kinds = [0, 1, 2].map(() => ({ keys: new Int32Array(listed.length), firsts: new Map<string, number>() }));
  let index = 0;
  for (const sample of listed) {
    const names = [sample.group, groups?.of(sample), duplicates?.get(sample.id)];
    for (const [kind, { keys, firsts }] of kinds.entries()) {
      const name = names[kind];
      if (name !== undefined && !firsts.has(name)) firsts.set(name, index);
      keys[index] = name === undefined ? -1 : (firsts.get(name) as number);
    }
    index += 1;
  }
  return kinds.filter(({ firsts }) => firsts.size > 0).map(({ keys }) => keys);
}

/**
 * Maps each sample of the split `of` that has a relative in the split `to` to such a relative. Only direct relations count,
 * so one blank image in every group does not relate all groups.
 */
export function relatives(relations: Relations, sets: Assignment, of: SplitName, to: SplitName): Map<number, number> {
  const found = new Map<number, number>();
  for (const keys of relations) {
    const members = new Int32Array(sets.length).fill(-1);
    for (const [index, key] of keys.entries()) if (key >= 0 && sets[index] === to) members[key] = index;
    for (const [index, key] of keys.entries()) {
      const member = members[key] ?? -1;
      if (member >= 0 && sets[index] === of) found.set(index, member);
    }
  }
  return found;
}

/** Leaves out the samples of the split `of` that have a relative in the split `to`. */
export function withoutRelatives(relations: Relations, sets: Assignment, of: SplitName, to: SplitName): Assignment {
  const found = relatives(relations, sets, of, to);
  return found.size === 0 ? sets : sets.map((set, index) => (found.has(index) ? null : set));
}

/** Leaves out held-out samples until no two splits are related. */
export function separated(relations: Relations, sets: Assignment): Assignment {
  const tested = withoutRelatives(relations, sets, 'test', 'train');
  return withoutRelatives(relations, withoutRelatives(relations, tested, 'validation', 'train'), 'validation', 'test');
}

export function sizeOf(sets: Assignment, set: SplitName | null): number {
  return sets.reduce((sum, one) => sum + Number(one === set), 0);
}

/** Describes the test samples that are related to training samples; null if there are none. */
export function testLeak(listed: SampleList, relations: Relations, sets: Assignment) {
  const found = relatives(relations, sets, 'test', 'train');
  const [first] = found;
  if (!first) return null;
  const [tested, trained] = first.map((index) => listed.ids.at(index));
  const share = `${found.size} of ${sizeOf(sets, 'test')} test samples`;
  return { count: found.size, text: `${share} are related to training samples, such as ${tested} to ${trained}` };
}

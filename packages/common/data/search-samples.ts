// Selects the samples of a head search from the training and validation sets, and divides them into folds.

import { groupBy } from './group-by.ts';
import type { DataManifest } from './manifest.ts';
import { actualSize } from './size-factor.ts';

export interface SearchSample {
  readonly set: 'train' | 'validation';
  readonly index: number;
  readonly fold: number;
}

/** Bounds the cost of a search. The standard error of an accuracy is then about one point. */
const samplesMax = 2000;
/** A search covers this many of the most frequent classes or tags, so that each has enough samples. */
export const searchedClassesMax = 50;
export const searchFoldCount = 4;

/**
 * Unless the manifest has folds, a fold is a contiguous part of each class. Clips of one speaker or recording usually
 * have adjacent names, and in different folds they would favor the shallow features that recognize the scene. Tagged
 * samples count as one class.
 */
export function searchSamples({ sets }: Pick<DataManifest, 'sets'>): SearchSample[] {
  const all = (['train', 'validation'] as const).flatMap((set) => {
    const { labels, regions } = sets[set];
    return Array.from(labels, (label, index) => ({ set, index, label: regions ? 0 : label }));
  });
  const classes = [...groupBy(all, ({ label }) => label).values()]
    .sort((a, b) => b.length - a.length)
    .slice(0, searchedClassesMax)
    .reverse();
  let left = actualSize(samplesMax);
  return classes.flatMap((members, position) => {
    // Small classes come first, and leave the rest of their share to the others.
    const count = Math.min(members.length, Math.floor(left / (classes.length - position)));
    left -= count;
    return Array.from({ length: count }, (_, i) => {
      const { set, index } = members[Math.floor((i * members.length) / count)] as (typeof members)[number];
      return { set, index, fold: Number(sets[set].folds?.[index] ?? Math.floor((i * searchFoldCount) / count)) };
    });
  });
}

// Completes the splits that a dataset defines, and removes their leakage without changing the test set (ADR 56).

import { fractionText } from '@thaw/common/data/bad-sample-limit.ts';
import type { SplitName } from '@thaw/common/data/manifest.ts';
import { labelRules } from '@thaw/common/labels/label-kinds.ts';
import type { HashSplit } from '@thaw/job/resolved-job.ts';
import type { DataSpec } from '../list-samples.ts';
import type { SampleList } from '../sample-list.ts';
import { type LikelyGroups, regrouped } from './likely-groups.ts';
import { type Assignment, type Relations, separated, sizeOf, testLeak, withoutRelatives } from './related-samples.ts';
import { type Duplicates, splitWithDuplicates } from './split-duplicates.ts';
import { boundedFractions } from './split-samples.ts';
import { stratificationView } from './stratification.ts';
import type { SplitSample } from './units.ts';

export interface GivenOptions extends Pick<DataSpec, 'labels' | 'heldOutMax'> {
  readonly split: HashSplit;
  readonly groups: LikelyGroups | null;
  readonly duplicates?: Duplicates | undefined;
  readonly relations: Relations;
}

interface NotedSplits {
  readonly sets: Assignment;
  readonly notes: readonly string[];
}

/** The largest share of the training set, and of one class in it, that is given up to keep a test set. */
const lossMax = { samples: 0.1, ofClass: 0.5 };

/** A validation set that would lose more than this share is replaced. */
const validationLossMax = 0.5;

/** Returns the dataset's own splits without leakage, or the reason why its test set cannot be kept. */
export function givenSplits(listed: SampleList, context: GivenOptions): NotedSplits | string {
  const { relations } = context;
  const { sets: given, notes } = withSplit(listed, listedSplits(listed), 'test', context);
  const trained = withoutRelatives(relations, given, 'train', 'test');
  const leak = testLeak(listed, relations, given);
  if (leak && !isSmallLoss(listed, { before: given, after: trained }, context)) return leak.text;
  const isLost =
    sizeOf(separated(relations, trained), 'validation') < (1 - validationLossMax) * sizeOf(given, 'validation');
  const merged = isLost ? trained.map((set) => (set === 'validation' ? 'train' : set)) : trained;
  const complete = withSplit(listed, withoutRelatives(relations, merged, 'train', 'test'), 'validation', context);
  const replaced = isLost ? ['dissolving the validation set, which leaks'] : [];
  return {
    // Only a new validation set can be related to the training set, so the test set stays whole.
    sets: separated(relations, complete.sets),
    notes: [...notes, ...(leak ? [`${leak.text}: keeping the test set`] : []), ...replaced, ...complete.notes],
  };
}

/** Returns the dataset's own splits, with their leakage. */
export function officialSplits(listed: SampleList, context: GivenOptions): NotedSplits {
  const tested = withSplit(listed, listedSplits(listed), 'test', context);
  const { sets, notes } = withSplit(listed, tested.sets, 'validation', context);
  return { sets, notes: [...tested.notes, ...notes] };
}

function listedSplits(listed: SampleList): Assignment {
  return Array.from(listed, ({ set = 'train' }) => set);
}

function isSmallLoss(
  listed: SampleList,
  { before, after }: Record<'before' | 'after', Assignment>,
  { labels }: GivenOptions,
): boolean {
  if (sizeOf(after, 'train') < (1 - lossMax.samples) * sizeOf(before, 'train')) return false;
  const by = labelRules(labels).stratified;
  const samples = stratificationView(listed, { by, names: listed.annotationClasses, isForFolds: true });
  // For each class, the remaining samples minus those that must remain.
  const spare = new Map<string, number>();
  for (const [index, set] of before.entries()) {
    if (set !== 'train') continue;
    const { label, shows = [label] } = samples.at(index) as SplitSample;
    const change = Number(after[index] === 'train') - (1 - lossMax.ofClass);
    for (const name of shows) spare.set(name, (spare.get(name) ?? 0) + change);
  }
  return [...spare.values()].every((count) => count >= 0);
}

/** For each missing split, the split that it is taken from and the fraction taken. */
const takenFrom = {
  test: { from: 'validation', share: 0.5, notice: () => 'using half of the validation samples for testing' },
  validation: {
    from: 'train',
    share: 0.1,
    notice: (share: number) => `using ${fractionText(share).replace(' ', '')} of the training samples for validation`,
  },
} as const;

/** Creates a split if it is the only one that the dataset lacks, as many datasets do. */
function withSplit(
  listed: SampleList,
  given: Assignment,
  set: keyof typeof takenFrom,
  { split, groups, labels, duplicates, heldOutMax }: GivenOptions,
): NotedSplits {
  const other = set === 'test' ? 'validation' : 'test';
  if (given.includes(set) || !given.includes('train') || !given.includes(other)) return { sets: given, notes: [] };
  const { from, share, notice } = takenFrom[set];
  const { stratified } = labelRules(labels);
  const indices = [...given.keys()].filter((index) => given[index] === from);
  const divided = stratificationView(groups ? regrouped(listed, groups) : listed, {
    // Covering several classes per sample would move some validation samples into the training set.
    by: stratified === 'classes' && from !== 'train' ? 'nothing' : stratified,
    names: listed.annotationClasses,
  });
  const part = indices.map((index) => divided.at(index) as SplitSample);
  const shares = { train: 0, validation: 0, test: 0, [from]: 1 - share, [set]: share };
  const { isStable } = split;
  // The samples of a given validation set never train, so its halves have no limit.
  const fractions = boundedFractions({ ...shares, isStable, ...(from === 'train' && { heldOutMax }) }, part.length);
  const newSplits = splitWithDuplicates(part, fractions, duplicates);
  const sets = [...given];
  for (const [i, index] of indices.entries()) sets[index] = newSplits[i] as SplitName;
  return { sets, notes: [`there is no ${set} set: ${notice(fractions[set])}`] };
}

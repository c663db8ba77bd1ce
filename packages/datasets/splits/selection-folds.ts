// Assigns samples to cross-validation folds for model selection. The job's test set is excluded, so test metrics remain
// unbiased for the selected model.

import { groupBy } from '@thaw/common/data/group-by.ts';
import { hashOrder } from '@thaw/common/data/hash-order.ts';
import { searchFoldCount } from '@thaw/common/data/search-samples.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { labelRules } from '@thaw/common/labels/label-kinds.ts';
import type { SampleList } from '../sample-list.ts';
import { assignSplits, inferredGroups, type SplitOptions } from './assign-splits.ts';
import { foldOfEach } from './folds.ts';
import { regrouped } from './likely-groups.ts';
import { type Assignment, relationsOf } from './related-samples.ts';
import { groupedForFolds } from './split-duplicates.ts';
import { mapColumn, type SplitSample, unitName } from './units.ts';
import { withRelatives } from './unseen-splits.ts';

export interface SelectionFolds {
  /** The 1-based fold of each selected sample, by sample id. */
  readonly foldOf: ReadonlyMap<string, number>;
  /** Number of samples outside the test set. */
  readonly available: number;
  /** Number of other samples outside the test set, which are left out because a compared model has seen them. */
  readonly seen: number;
  /** Number of groups among the selected samples; null if they are ungrouped. */
  readonly groups: number | null;
}

export interface FoldOptions {
  readonly folds: number;
  readonly samplesMax: number;
  /** Restricts the selection to this many of the most frequent classes. Default: all. */
  readonly classesMax?: number;
  /** Whether one of the compared models was trained on each sample. */
  readonly wasSeen?: readonly boolean[] | undefined;
}

/** Minimum number of samples per class: one to train on and one to test. */
const perClassMin = 2;

/**
 * Selects samples and assigns them to folds, keeping groups intact. Throws DataInvalid if there are too few for the
 * folds.
 */
export function selectionFolds(
  listed: SampleList,
  spec: SplitOptions,
  { folds, samplesMax, classesMax, wasSeen }: FoldOptions,
): SelectionFolds {
  const { sets, groups: likely } = assignSplits(listed, spec);
  const isSeen = wasSeen ? withRelatives(relationsOf(listed, likely, spec.duplicates), wasSeen) : [];
  const seen = sets.filter((set, index) => isSelectable(set) && isSeen[index]).length;
  const hasClasses = labelRules(spec.labels).stratified === 'class';
  const candidates = Array.from(likely ? regrouped(listed, likely) : listed)
    .filter((_, index) => isSelectable(sets[index]) && !isSeen[index])
    .map((sample): SplitSample => (hasClasses ? sample : { ...sample, label: '' }));
  const byClass = [...groupBy(candidates, ({ label }) => label)].sort(([, a], [, b]) => b.length - a.length);
  const classes = new Set(byClass.slice(0, classesMax).map(([label]) => label));
  const eligible = candidates.filter(({ label }) => classes.has(label));
  const selected = eligible.length > samplesMax ? stratifiedSample(eligible, samplesMax) : eligible;
  const grouped = groupedForFolds(selected, { fold: { number: 1, of: folds }, mayLack: true }, spec.duplicates);
  const assigned = foldOfEach(grouped, folds);
  if (typeof assigned === 'string') {
    const remedy = 'use a smaller --folds, or a finer data.split.group';
    const outside = `outside the test set${seen > 0 ? ` and the models' ${seen} training samples` : ''}`;
    throw new ThawError('DataInvalid', `--folds: ${outside}, ${assigned}: ${remedy}`);
  }
  const groups = new Set(selected.map(unitName)).size;
  return {
    foldOf: new Map(selected.map(({ id }, index) => [id, assigned[index] as number])),
    available: candidates.length,
    seen,
    groups: groups < selected.length ? groups : null,
  };
}

/**
 * Returns each sample's 0-based fold for a head search, if groups contain several classes. Folds that divide such a group
 * test a scene with another label than they trained on, which scores the features that show the scene below chance.
 */
export function groupFolds(listed: SampleList, sets: Assignment, spec: SplitOptions): Uint8Array | undefined {
  const likely = inferredGroups(listed, spec);
  const samples = likely ? regrouped(listed, likely) : listed;
  const indices = [...sets.keys()].filter((index) => isSelectable(sets[index]));
  const searched = mapColumn(indices, (index) => samples.at(index) as SplitSample);
  const assigned = hasMixedGroup(searched) && foldOfEach(searched, searchFoldCount);
  if (!Array.isArray(assigned)) return undefined;
  const folds = new Uint8Array(sets.length);
  for (const [i, index] of indices.entries()) folds[index] = (assigned[i] as number) - 1;
  return folds;
}

function isSelectable(set: Assignment[number] | undefined): boolean {
  return set === 'train' || set === 'validation';
}

function hasMixedGroup(samples: Iterable<SplitSample>): boolean {
  const labels = new Map<string, string>();
  for (const { group, label } of samples) {
    if (group === undefined) continue;
    if ((labels.get(group) ?? label) !== label) return true;
    labels.set(group, label);
  }
  return false;
}

/**
 * Returns a stratified subsample, chosen by hash, with at least two samples per class. A larger subsample contains
 * every smaller one, so cached features are reused.
 */
function stratifiedSample(samples: readonly SplitSample[], count: number): SplitSample[] {
  const totals = new Map<string, number>();
  for (const { label } of samples) totals.set(label, (totals.get(label) ?? 0) + 1);
  const minimumCount = perClassMin * totals.size;
  if (count < minimumCount) {
    const expected = `expected at least ${minimumCount}, so that each class can be trained on and tested`;
    throw new ThawError('DataInvalid', `--samples: found ${count} for ${totals.size} classes; ${expected}`);
  }
  const countByClass = new Map<string, number>();
  const order = hashOrder(samples.length, (index) => `taken ${samples[index]?.id}`);
  const ranked = Array.from(order, (index) => {
    const sample = samples[index] as SplitSample;
    const before = countByClass.get(sample.label) ?? 0;
    countByClass.set(sample.label, before + 1);
    return { sample, rank: before < perClassMin ? 0 : before / (totals.get(sample.label) as number) };
  });
  return ranked
    .sort((a, b) => a.rank - b.rank)
    .slice(0, count)
    .map(({ sample }) => sample);
}

// Splits samples deterministically into train, validation and test by the hash of their id or group. A group is never
// split. The default split is stratified: it ranks each class's samples by hash, so adding samples can move others
// across a boundary. A stable split thresholds the hash instead, so a sample's split does not depend on other samples.

import { createHash } from 'node:crypto';
import type { Column } from '@thaw/common/data/columns.ts';
import { groupBy } from '@thaw/common/data/group-by.ts';
import type { SplitName } from '@thaw/common/data/manifest.ts';
import { splitNames } from '@thaw/common/data/manifest.ts';
import { coverClasses, coverTrainingClasses } from './cover-classes.ts';
import { perSplit } from './per-split.ts';
import { type SplitSample, type Units, unitName, unitsOf } from './units.ts';

export interface Fractions {
  readonly train: number;
  readonly validation: number;
  readonly test: number;
  /**
   * Set for a stable split, in which only the hash decides. Sizes and classes are less balanced, but a model trained
   * before samples were added has never seen a sample of the later test set.
   */
  readonly isStable?: true | undefined;
  /** Maximum size of the validation set and of the test set. Only a group or class that a split needs can exceed it. */
  readonly heldOutMax?: number | undefined;
}

/** Minimum size of a split as a fraction of its target. A smaller split is the result of per-class rounding. */
const sizeFractionMin = 0.5;

/** Returns the split of each sample. */
export function splitSamples(samples: Column<SplitSample>, fractions: Fractions): SplitName[] {
  if (fractions.isStable) return Array.from(samples, (sample) => splitAt(hashToUnit(unitName(sample)), fractions));
  const units = unitsOf(samples);
  let sets = splitByClass(units, fractions);
  if (isRoundedAway(sets, units, fractions)) sets = splitAcrossClasses(units, fractions, sets);
  if (units.hasGroups && fractions.train > 0) coverTrainingClasses(sets, units);
  if (hasRoom(units, fractions)) coverClasses(sets, units, targetSizes(units, fractions));
  if (fractions.heldOutMax)
    for (const set of ['validation', 'test'] as const) trimSplit(sets, units, set, fractions.heldOutMax);
  return Array.from(units.ofSamples, (unit) => sets[unit] as SplitName);
}

/** Lowers the held-out fractions of `count` samples to `heldOutMax`. The training set gets the rest. */
export function boundedFractions(fractions: Fractions, count: number): Fractions {
  const { heldOutMax = count, train, validation, test } = fractions;
  const share = heldOutMax / count;
  if (!(share < Math.max(validation, test))) return fractions;
  const heldOut = { validation: Math.min(validation, share), test: Math.min(test, share) };
  return { ...fractions, ...heldOut, train: train + (validation - heldOut.validation) + (test - heldOut.test) };
}

/** Rounding by class and whole groups can overfill a split. Its last unit of each class stays, and so does half its size. */
function trimSplit(sets: SplitName[], { order, sizes, classesOf }: Units, set: SplitName, sizeMax: number): void {
  const own = order.filter((unit) => sets[unit] === set);
  let size = own.reduce((sum, unit) => sum + (sizes[unit] as number), 0);
  if (size <= sizeMax) return;
  const counts = new Map<string, number>();
  const count = (unit: number, change: number): void => {
    for (const label of classesOf(unit)) counts.set(label, (counts.get(label) ?? 0) + change);
  };
  for (const unit of own) count(unit, 1);
  for (const unit of own) {
    const rest = size - (sizes[unit] as number);
    if (rest < sizeFractionMin * sizeMax || [...classesOf(unit)].some((label) => counts.get(label) === 1)) continue;
    count(unit, -1);
    sets[unit] = 'train';
    size = rest;
    if (size <= sizeMax) return;
  }
}

/** Hashes a string to a uniform number in [0, 1). */
function hashToUnit(text: string): number {
  return createHash('sha256').update(text).digest().readUInt32BE() / 2 ** 32;
}

function splitByClass({ order, sizes, labels }: Units, fractions: Fractions): SplitName[] {
  const totals = new Map<string, number>();
  for (const [unit, label] of labels.entries()) totals.set(label, (totals.get(label) ?? 0) + (sizes[unit] as number));
  const before = new Map<string, number>();
  const sets: SplitName[] = Array.from(sizes, () => 'train');
  for (const unit of order) {
    const [label, size] = [labels[unit] as string, sizes[unit] as number];
    const done = before.get(label) ?? 0;
    sets[unit] = splitAt((done + size / 2) / (totals.get(label) as number), fractions);
    before.set(label, done + size);
  }
  return sets;
}

/** Whether rounding made a split too small. Groups never split evenly, so with groups only an empty split counts. */
function isRoundedAway(sets: readonly SplitName[], { sizes, ofSamples, hasGroups }: Units, fractions: Fractions) {
  const counts = { train: 0, validation: 0, test: 0 };
  for (const [unit, set] of sets.entries()) counts[set] += sizes[unit] as number;
  return (['validation', 'test'] as const).some((set) => {
    const wanted = ofSamples.length * fractionOf(set, fractions);
    return wanted > 0 && (counts[set] === 0 || (!hasGroups && counts[set] < sizeFractionMin * wanted));
  });
}

/**
 * Splits classes that are too small to stratify: test and validation take samples from the classes round-robin until
 * they reach their target sizes. The last sample of each class stays in the training set. A class that `stratified` has in
 * every split stays as it is.
 */
function splitAcrossClasses(
  { order, sizes, labels, ofSamples }: Units,
  fractions: Fractions,
  stratified: readonly SplitName[],
): SplitName[] {
  const splits = splitNames.filter((set) => fractions[set] > 0).length;
  const isRare = (units: readonly number[]) => new Set(units.map((unit) => stratified[unit])).size < splits;
  const rare = [...groupBy(order, (unit) => labels[unit]).values()].filter(isRare);
  const queue = roundRobin(rare.map((units) => units.slice(0, -1)));
  const sets = [...stratified];
  for (const unit of rare.flat()) sets[unit] = 'train';
  for (const set of ['test', 'validation'] as const) {
    const share = fractionOf(set, fractions);
    let wanted = share > 0 ? Math.max(1, Math.round(ofSamples.length * share)) : 0;
    for (const [unit, own] of sets.entries()) if (own === set) wanted -= sizes[unit] as number;
    while (wanted > 0) {
      const { value: unit } = queue.next();
      if (unit === undefined) break;
      sets[unit] = set;
      wanted -= sizes[unit] as number;
    }
  }
  return sets;
}

/** The first number of each list, then the second of each list that has one, and so on. */
function* roundRobin(lists: readonly (readonly number[])[]): Generator<number, undefined> {
  for (let left = lists, turn = 0; left.length > 0; turn++) {
    left = left.filter(({ length }) => length > turn);
    for (const list of left) yield list[turn] as number;
  }
}

/**
 * Whether every split can contain every class without growing much. Always true with groups, which never split evenly.
 */
function hasRoom(units: Units, fractions: Fractions): boolean {
  const { validation, test } = targetSizes(units, fractions);
  const least = Math.min(...[validation, test].filter((size) => size > 0));
  return units.hasGroups || new Set(units.labels).size <= least;
}

function targetSizes({ ofSamples }: Units, fractions: Fractions): Fractions {
  return perSplit((set) => ofSamples.length * fractionOf(set, fractions));
}

function fractionOf(set: SplitName, fractions: Fractions): number {
  return fractions[set] / (fractions.train + fractions.validation + fractions.test);
}

/** Maps a position in [0, 1) to a split. Train, validation and test cover consecutive intervals. */
function splitAt(position: number, { train, validation, test }: Fractions): SplitName {
  const total = train + validation + test;
  if (position < train / total) return 'train';
  return position < (train + validation) / total ? 'validation' : 'test';
}

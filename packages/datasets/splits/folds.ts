// Stratified group k-fold cross-validation: folds have equal sizes, balanced classes and intact groups. One fold is the
// test set, and the others provide the training and validation sets. The assignment is deterministic, so the folds
// together test each sample exactly once.

import type { Column } from '@thaw/common/data/columns.ts';
import type { SplitName } from '@thaw/common/data/manifest.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { plural } from '@thaw/common/text/number-text.ts';
import type { Fold } from '@thaw/job/fold.ts';
import { type Fractions, splitSamples } from './split-samples.ts';
import { type SplitSample, type Units, unitsOf } from './units.ts';

export interface Folds {
  readonly fold: Fold;
  /** Whether a class may occur in only one fold, and so be untrained when that fold is the test set. */
  readonly mayLack?: boolean;
}

/**
 * Splits the samples; `train` and `validation` are the proportions outside the test fold. Throws DataInvalid if there
 * are too few groups or samples for the number of folds.
 */
export function splitByFold(
  samples: Column<SplitSample>,
  { train, validation, ...folds }: Folds & Omit<Fractions, 'test'>,
): SplitName[] {
  const units = unitsOf(samples);
  const { number, of } = folds.fold;
  const foldOfUnit = assignFolds(units, of);
  const problem = problemOf(units, foldOfUnit, folds);
  if (problem !== null) throw new ThawError('DataInvalid', `spec.data.split.fold: ${problem}`);
  const sets: SplitName[] = Array.from(units.ofSamples, () => 'test');
  const others = [...sets.keys()].filter((index) => foldOfUnit[units.ofSamples[index] as number] !== number);
  const remainingSamples = others.map((index) => samples.at(index) as SplitSample);
  const remainingSplits = splitSamples(remainingSamples, { train, validation, test: 0 });
  for (const [i, index] of others.entries()) sets[index] = remainingSplits[i] as SplitName;
  return sets;
}

/**
 * Returns the 1-based fold of each sample, or the reason why `count` folds are impossible. A class may occur in only
 * one fold.
 */
export function foldOfEach(samples: Column<SplitSample>, count: number): number[] | string {
  const units = unitsOf(samples);
  const foldOfUnit = assignFolds(units, count);
  const problem = problemOf(units, foldOfUnit, { fold: { number: 1, of: count }, mayLack: true });
  return problem ?? Array.from(units.ofSamples, (unit) => foldOfUnit[unit] as number);
}

/** Whether the samples can be split into this many folds. */
export function hasFolds(samples: Column<SplitSample>, folds: Folds): boolean {
  const units = unitsOf(samples);
  return problemOf(units, assignFolds(units, folds.fold.of), folds) === null;
}

/**
 * Assigns units to 1-based folds, largest first. Each unit goes to the fold with the fewest samples of its classes,
 * with ties broken by fold size.
 */
function assignFolds({ order, sizes, countsOf }: Units, count: number): Uint32Array {
  const folds = new Uint32Array(sizes.length);
  const totals = new Map<string, number>();
  for (const unit of order) for (const [label, n] of countsOf(unit)) totals.set(label, (totals.get(label) ?? 0) + n);
  const filled = Array.from({ length: count }, () => ({ size: 0, classes: new Map<string, number>() }));
  for (const unit of order.toSorted((a, b) => (sizes[b] as number) - (sizes[a] as number))) {
    // Sort the classes, because floating-point sums depend on the order and the listing order is arbitrary.
    const counts = [...countsOf(unit)].sort(([a], [b]) => (a < b ? -1 : 1));
    let [best, bestCost] = [0, Number.POSITIVE_INFINITY];
    for (const [index, { size, classes }] of filled.entries()) {
      // The increase in the fold's squared class fractions. Minimizing it balances the classes.
      const cost = counts.reduce((sum, [label, n]) => {
        return sum + (n * (classes.get(label) ?? 0)) / (totals.get(label) as number) ** 2;
      }, 0);
      if (cost > bestCost || (cost === bestCost && size >= (filled[best]?.size ?? 0))) continue;
      [best, bestCost] = [index, cost];
    }
    const fold = filled[best] as (typeof filled)[number];
    fold.size += sizes[unit] as number;
    for (const [label, n] of counts) fold.classes.set(label, (fold.classes.get(label) ?? 0) + n);
    folds[unit] = best + 1;
  }
  return folds;
}

/** Returns why cross-validation is impossible, or null. The result is the same for every fold. */
function problemOf(
  { sizes, order, classesOf, ofSamples }: Units,
  foldOfUnit: Uint32Array,
  { fold: { of: count }, mayLack = false }: Folds,
): string | null {
  const noun = sizes.length < ofSamples.length ? 'group' : 'sample';
  if (sizes.length < count) {
    const most = sizes.length < 2 ? `more ${noun}s` : `at most ${sizes.length} folds`;
    return `found ${plural(sizes.length, noun)} for ${count} folds; expected ${most}`;
  }
  if (mayLack) return null;
  const first = new Map<string, number>();
  const multiFoldClasses = new Set<string>();
  for (const unit of order) {
    const fold = foldOfUnit[unit] as number;
    for (const label of classesOf(unit)) {
      if ((first.get(label) ?? fold) !== fold) multiFoldClasses.add(label);
      first.set(label, fold);
    }
  }
  const singleFoldClass = [...first.keys()].filter((label) => !multiFoldClasses.has(label)).sort()[0];
  if (singleFoldClass === undefined) return null;
  const remedy = `expected at least two ${noun}s per class, one to train on and one to test`;
  return `the class "${singleFoldClass}" occurs in only one fold; ${remedy}`;
}

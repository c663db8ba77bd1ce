// Divides samples for cross-validation: into folds of the same size, with classes spread evenly over them and groups
// whole. One fold tests, and the others train and validate. Whoever asks for another fold of the same samples gets the
// same division, so that all folds together test each sample once.

import type { Column } from '@thaw/common/data/columns.ts';
import type { EarlierRules } from '@thaw/common/data/earlier-rules.ts';
import type { SplitName } from '@thaw/common/data/manifest.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { Fold } from '@thaw/common/job/fold.ts';
import { plural } from '@thaw/common/text/number-text.ts';
import { type Fractions, splitSamples } from './split-samples.ts';
import { type ToDivide, type Units, unitsOf } from './units.ts';

export interface Folds {
  readonly fold: Fold;
  /** Whether a class may be in one fold alone, so that it is not learned where that one tests. */
  readonly mayLack?: boolean;
}

/**
 * Divides the samples; `train` and `validation` share those that do not test. Throws DataInvalid where there are too few
 * groups or samples for so many folds.
 */
export function splitByFold(
  samples: Column<ToDivide>,
  { train, validation, ...folds }: Folds & Omit<Fractions, 'test'>,
  dataRules?: EarlierRules,
): SplitName[] {
  const units = unitsOf(samples);
  const { number, of } = folds.fold;
  const dealtTo = dealt(units, of);
  const problem = problemOf(units, dealtTo, folds);
  if (problem !== null) throw new ThawError('DataInvalid', `spec.data.split.fold: ${problem}`);
  const sets: SplitName[] = Array.from(units.ofSamples, () => 'test');
  const others = [...sets.keys()].filter((place) => dealtTo[units.ofSamples[place] as number] !== number);
  const part = others.map((place) => samples.at(place) as ToDivide);
  const taken = splitSamples(part, { train, validation, test: 0 }, dataRules);
  for (const [i, place] of others.entries()) sets[place] = taken[i] as SplitName;
  return sets;
}

/** The fold of each sample, from 1; or why there cannot be so many, in words. A class may lie in one fold alone. */
export function foldOfEach(samples: Column<ToDivide>, count: number): number[] | string {
  const units = unitsOf(samples);
  const dealtTo = dealt(units, count);
  const problem = problemOf(units, dealtTo, { fold: { number: 1, of: count }, mayLack: true });
  return problem ?? Array.from(units.ofSamples, (unit) => dealtTo[unit] as number);
}

/** Whether the samples can be divided into so many folds. */
export function hasFolds(samples: Column<ToDivide>, folds: Folds): boolean {
  const units = unitsOf(samples);
  return problemOf(units, dealt(units, folds.fold.of), folds) === null;
}

/**
 * Deals units to folds, the largest ones first, and gives the fold of each unit, from 1. A unit goes where its classes
 * have the fewest samples, and of such folds to the smallest.
 */
function dealt({ order, sizes, countsOf }: Units, count: number): Uint32Array {
  const folds = new Uint32Array(sizes.length);
  const totals = new Map<string, number>();
  for (const unit of order) for (const [label, n] of countsOf(unit)) totals.set(label, (totals.get(label) ?? 0) + n);
  const filled = Array.from({ length: count }, () => ({ size: 0, classes: new Map<string, number>() }));
  for (const unit of order.toSorted((a, b) => (sizes[b] as number) - (sizes[a] as number))) {
    // Sums of fractions are the same in the same order alone, and a list may have any.
    const counts = [...countsOf(unit)].sort(([a], [b]) => (a < b ? -1 : 1));
    let [best, crowd] = [0, Number.POSITIVE_INFINITY];
    for (const [place, { size, classes }] of filled.entries()) {
      // The squared shares of its classes grow by this, which makes them the most alike in the end.
      const here = counts.reduce((sum, [label, n]) => {
        return sum + (n * (classes.get(label) ?? 0)) / (totals.get(label) as number) ** 2;
      }, 0);
      if (here > crowd || (here === crowd && size >= (filled[best]?.size ?? 0))) continue;
      [best, crowd] = [place, here];
    }
    const fold = filled[best] as (typeof filled)[number];
    fold.size += sizes[unit] as number;
    for (const [label, n] of counts) fold.classes.set(label, (fold.classes.get(label) ?? 0) + n);
    folds[unit] = best + 1;
  }
  return folds;
}

/** Why so many folds cannot be tested in turns, in words; null where they can. It is the same for every fold. */
function problemOf(
  { sizes, order, classesOf, ofSamples }: Units,
  dealtTo: Uint32Array,
  { fold: { of: count }, mayLack = false }: Folds,
): string | null {
  const noun = sizes.length < ofSamples.length ? 'group' : 'sample';
  if (sizes.length < count) {
    const most = sizes.length < 2 ? `more ${noun}s` : `at most ${sizes.length} folds`;
    return `found ${plural(sizes.length, noun)} for ${count} folds; expected ${most}`;
  }
  if (mayLack) return null;
  const first = new Map<string, number>();
  const spread = new Set<string>();
  for (const unit of order) {
    const fold = dealtTo[unit] as number;
    for (const label of classesOf(unit)) {
      if ((first.get(label) ?? fold) !== fold) spread.add(label);
      first.set(label, fold);
    }
  }
  const alone = [...first.keys()].filter((label) => !spread.has(label)).sort()[0];
  if (alone === undefined) return null;
  const remedy = `expected two ${noun}s or more of each class, so that one trains while another tests`;
  return `found the class "${alone}" in one fold alone; ${remedy}`;
}

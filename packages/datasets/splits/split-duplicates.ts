// Keeps copies and other related samples in one split, by merging their units. If that leaves no usable split, the
// samples are split as if they differed, and related-samples.ts leaves out the held-out ones that leak.

import type { Column } from '@thaw/common/data/columns.ts';
import { type SplitName, splitNames } from '@thaw/common/data/manifest.ts';
import { type Folds, hasFolds } from './folds.ts';
import { type Fractions, splitSamples } from './split-samples.ts';
import { mapColumn, type SplitSample, unitName, unitsOf } from './units.ts';

/** Maps the id of each sample that may have a duplicate to a key that only its duplicates share. */
export type Duplicates = ReadonlyMap<string, string>;

/** Like splitSamples(), whose result changes only if it separates duplicates. */
export function splitWithDuplicates(
  samples: Column<SplitSample>,
  fractions: Fractions,
  duplicates: Duplicates | undefined,
): SplitName[] {
  const plain = splitSamples(samples, fractions);
  const merged = mergeDuplicates(samples, duplicates);
  if (!merged) return plain;
  const earliest = inEarliestSplit(merged, plain);
  if (earliest.every((set, index) => set === plain[index])) return plain;
  // In a stable split, adding a duplicate must not move a training sample to the test set.
  const sets = fractions.isStable ? earliest : splitSamples(merged, fractions);
  const isUsable =
    new Set(sets).size >= new Set(plain).size && trainedClasses(samples, sets) >= trainedClasses(samples, plain);
  return isUsable ? sets : plain;
}

/** Returns the samples with their duplicates grouped, if they still allow the folds. All folds decide alike. */
export function groupedForFolds(
  samples: Column<SplitSample>,
  folds: Folds,
  duplicates?: Duplicates,
): Column<SplitSample> {
  const merged = mergeDuplicates(samples, duplicates);
  return merged && hasFolds(merged, folds) ? merged : samples;
}

/** Maximum share of the samples in a merged unit. One blank image in every group would merge the whole dataset. */
const mergedShareMax = 0.5;

/** Returns a view in which units that share a duplicate are one group; null if there are none, or one is too large. */
function mergeDuplicates(samples: Column<SplitSample>, duplicates?: Duplicates): Column<SplitSample> | null {
  const leaders = duplicates?.size ? leadersOf(samples, ({ id }) => duplicates.get(id), unitName) : null;
  if (!leaders?.size) return null;
  const { length } = samples;
  const sizes = new Map<string, number>();
  for (const sample of samples) {
    const leader = leaders.get(unitName(sample));
    if (leader !== undefined) sizes.set(leader, (sizes.get(leader) ?? 0) + 1);
  }
  if ([...sizes.values()].some((size) => size > mergedShareMax * length)) return null;
  return mapColumn(samples, (sample) => {
    const leader = leaders.get(unitName(sample));
    return leader ? { ...sample, group: `duplicates of ${leader}` } : sample;
  });
}

/** Union-find: links the units whose samples share a key, and maps each to the smallest name among them. */
export function leadersOf<Sample>(
  samples: Iterable<Sample>,
  keyOf: (sample: Sample) => string | undefined,
  unitOf: (sample: Sample) => string,
): ReadonlyMap<string, string> {
  const parents = new Map<string, string>();
  const parentOf = (name: string): string => parents.get(name) ?? name;
  const leaderOf = (name: string): string => {
    let at = name;
    for (; parentOf(at) !== at; at = parentOf(at)) parents.set(at, parentOf(parentOf(at)));
    return at;
  };
  const unitByKey = new Map<string, string>();
  for (const sample of samples) {
    const key = keyOf(sample);
    if (key === undefined) continue;
    const unit = unitOf(sample);
    const [first = '', second = ''] = [unit, unitByKey.get(key) ?? unit].map(leaderOf).sort();
    if (first !== second) parents.set(first, first).set(second, first);
    unitByKey.set(key, first);
  }
  return new Map(Array.from(parents.keys(), (name) => [name, leaderOf(name)]));
}

/** Moves each unit to the first split that has one of its samples. */
function inEarliestSplit(samples: Column<SplitSample>, sets: readonly SplitName[]): SplitName[] {
  const { ofSamples, sizes } = unitsOf(samples);
  const earliest = new Uint8Array(sizes.length).fill(splitNames.length);
  for (const [index, unit] of ofSamples.entries())
    earliest[unit] = Math.min(earliest[unit] as number, splitNames.indexOf(sets[index] as SplitName));
  return Array.from(ofSamples, (unit) => splitNames[earliest[unit] as number] as SplitName);
}

function trainedClasses(samples: Column<SplitSample>, sets: readonly SplitName[]): number {
  const classes = new Set<string>();
  let index = 0;
  for (const { label, shows = [label] } of samples) {
    if (sets[index++] === 'train') for (const name of shows) classes.add(name);
  }
  return classes.size;
}

/** Adds groups of sample IDs. Groups that share a sample are merged. */
export function withGroups(
  duplicates: Duplicates | undefined,
  groups: readonly (readonly string[])[],
): Duplicates | undefined {
  if (groups.length === 0) return duplicates;
  const links = [
    ...(duplicates ?? []),
    ...groups.flatMap((ids, group) => ids.map((id) => [id, `group ${group}`] as const)),
  ];
  return leadersOf(
    links,
    ([, key]) => key,
    ([id]) => id,
  );
}

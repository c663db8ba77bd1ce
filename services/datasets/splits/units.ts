// What is put into one set as a whole: groups, and the samples without one.

import type { Column } from '@thaw/common/data/columns.ts';
import { hashOrder } from '@thaw/common/data/hash-order.ts';
import type { ListedSample } from '../sample-list.ts';

/** What decides the set of a sample. */
export interface ToDivide extends Pick<ListedSample, 'id' | 'label' | 'group'> {
  /** All classes that the sample shows, where it may show several; absent where it has one. */
  readonly shows?: readonly string[];
}

/** The units of a data set, each known by a number. */
export interface Units {
  /** Numbers of the units, sorted by their hashes. */
  readonly order: Uint32Array;
  /** Number of samples in each unit. */
  readonly sizes: readonly number[];
  /** The class that most samples of each unit have. */
  readonly labels: readonly string[];
  /** All classes of a unit. */
  classesOf(unit: number): Iterable<string>;
  /** All classes of a unit, each with the number of its samples that have it. */
  countsOf(unit: number): Iterable<readonly [string, number]>;
  /** The unit of each sample. */
  readonly ofSamples: Uint32Array;
  /** Whether some units have several samples or classes, so that they never divide evenly. */
  readonly hasGroups: boolean;
  /** Whether samples show several classes each. */
  readonly showSeveral: boolean;
}

type Counts = Map<string, number>;

export function unitsOf(samples: Column<ToDivide>): Units {
  const ofSamples = new Uint32Array(samples.length);
  const sizes: number[] = [];
  const labels: string[] = [];
  /** Place of each unit's first sample. */
  const firsts: number[] = [];
  const groups = new Map<string, { readonly unit: number; readonly counts: Counts }>();
  const classes = new Map<number, Counts>();
  let place = 0;
  for (const { label, group, shows } of samples) {
    const known = group === undefined ? undefined : groups.get(group);
    const unit = known?.unit ?? sizes.length;
    if (known) countIn(known.counts, label);
    else if (group !== undefined) groups.set(group, { unit, counts: new Map([[label, 1]]) });
    if (!known) {
      firsts.push(place);
      labels.push(label);
    }
    sizes[unit] = (sizes[unit] ?? 0) + 1;
    ofSamples[place] = unit;
    place += 1;
    if (!shows) continue;
    const shown: Counts = classes.get(unit) ?? new Map();
    classes.set(unit, shown);
    for (const one of shows) countIn(shown, one);
  }
  const showSeveral = classes.size > 0;
  for (const { unit, counts } of groups.values()) {
    labels[unit] = mostFrequent(counts);
    if (!showSeveral) classes.set(unit, counts);
  }
  const classesOf = (unit: number): Iterable<string> => classes.get(unit)?.keys() ?? [labels[unit] as string];
  const countsOf = (unit: number): Iterable<readonly [string, number]> =>
    classes.get(unit) ?? [[labels[unit] as string, 1]];
  const order = hashOrder(firsts.length, (unit) => unitName(samples.at(firsts[unit] as number) as ToDivide));
  return { order, sizes, labels, classesOf, countsOf, ofSamples, hasGroups: classes.size > 0, showSeveral };
}

/** The text whose hash decides where the unit of a sample goes. */
export function unitName({ id, group }: ToDivide): string {
  return group === undefined ? `sample ${id}` : `group ${group}`;
}

function countIn(counts: Counts, label: string): void {
  counts.set(label, (counts.get(label) ?? 0) + 1);
}

function mostFrequent(counts: Counts): string {
  const [first = ['', 0]] = [...counts].sort(([a, m], [b, n]) => n - m || (a < b ? -1 : 1));
  return first[0];
}

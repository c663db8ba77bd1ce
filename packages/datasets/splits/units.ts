// Units of splitting. A unit is a group or an ungrouped sample, and always goes into one split as a whole.

import { type Column, eachOf } from '@thaw/common/data/columns.ts';
import { hashOrder } from '@thaw/common/data/hash-order.ts';
import type { ListedSample } from '../sample-list.ts';

/** The fields that determine a sample's split. */
export interface SplitSample extends Pick<ListedSample, 'id' | 'label' | 'group'> {
  /** All classes of a sample that can have several; absent for a single-label sample. */
  readonly shows?: readonly string[];
}

/** The units of a dataset, identified by index. */
export interface Units {
  /** Unit indices, sorted by hash. */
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
  /** Whether some units have several samples or classes, so that splits cannot be exact. */
  readonly hasGroups: boolean;
}

type Counts = Map<string, number>;

export function unitsOf(samples: Column<SplitSample>): Units {
  const unitBySample = new Uint32Array(samples.length);
  const sizes: number[] = [];
  const labels: string[] = [];
  /** Index of each unit's first sample. */
  const firsts: number[] = [];
  const groups = new Map<string, { readonly unit: number; readonly counts: Counts }>();
  const classes = new Map<number, Counts>();
  let index = 0;
  for (const { label, group, shows } of samples) {
    const known = group === undefined ? undefined : groups.get(group);
    const unit = known?.unit ?? sizes.length;
    if (known) countIn(known.counts, label);
    else if (group !== undefined) groups.set(group, { unit, counts: new Map([[label, 1]]) });
    if (!known) {
      firsts.push(index);
      labels.push(label);
    }
    sizes[unit] = (sizes[unit] ?? 0) + 1;
    unitBySample[index] = unit;
    index += 1;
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
  const order = hashOrder(firsts.length, (unit) => unitName(samples.at(firsts[unit] as number) as SplitSample));
  return {
    order,
    sizes,
    labels,
    classesOf,
    countsOf,
    ofSamples: unitBySample,
    hasGroups: classes.size > 0,
  };
}

/** Returns the string whose hash determines the unit's split. Changing it would change every split. */
export function unitName({ id, group }: SplitSample): string {
  return group === undefined ? `sample ${id}` : `group ${group}`;
}

function countIn(counts: Counts, label: string): void {
  counts.set(label, (counts.get(label) ?? 0) + 1);
}

function mostFrequent(counts: Counts): string {
  const [first = ['', 0]] = [...counts].sort(([a, m], [b, n]) => n - m || (a < b ? -1 : 1));
  return first[0];
}

/** Returns a view of a column that converts each sample when it is read. */
export function mapColumn<From, To>(samples: Column<From>, convert: (sample: From) => To): Column<To> {
  const { length } = samples;
  const at = (index: number) => (index < length ? convert(samples.at(index) as From) : undefined);
  return { length, at, [Symbol.iterator]: () => eachOf({ length, at }) };
}

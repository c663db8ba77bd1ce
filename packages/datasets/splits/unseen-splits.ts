// Keeps the samples that the job's initial model was trained on out of validation and the test (ADR 57).

import type { Column } from '@thaw/common/data/columns.ts';
import { groupBy } from '@thaw/common/data/group-by.ts';
import { hashOrder } from '@thaw/common/data/hash-order.ts';
import type { SplitName } from '@thaw/common/data/manifest.ts';
import { type Assignment, type Relations, relatives } from './related-samples.ts';
import { leadersOf } from './split-duplicates.ts';
import type { SplitSample } from './units.ts';

/** Adds the relatives of the seen samples to them. */
export function withRelatives(relations: Relations, seen: readonly boolean[]): boolean[] {
  const sets = seen.map((isSeen) => (isSeen ? 'train' : 'test'));
  const related = relatives(relations, sets, 'test', 'train');
  return seen.map((isSeen, index) => isSeen || related.has(index));
}

interface UnseenOptions {
  readonly samples: Column<SplitSample>;
  readonly relations: Relations;
  readonly seen: readonly boolean[];
  /** The splits that may take unseen training samples in place of those that they lose. */
  readonly refilled: readonly SplitName[];
}

/** The largest share of a class's training samples that refills the other splits. */
const takenMax = 0.5;

/** Moves the seen samples to the training set, and refills the other splits class by class. */
export function unseenSplits(given: Assignment, { samples, relations, seen, refilled }: UnseenOptions): Assignment {
  // The unseen samples are dealt out again, because one split may have all of them.
  const sets = given.map((set, index) => (set && (seen[index] || refilled.includes(set)) ? 'train' : set));
  const lost = new Counts();
  const spare = new Counts();
  for (const [index, set] of sets.entries()) {
    if (set !== 'train') continue;
    const { label, shows = [label] } = samples.at(index) as SplitSample;
    lost.add(`${given[index]} ${label}`, 1);
    for (const name of shows) spare.add(name, given[index] === 'train' || seen[index] ? takenMax : 1);
  }
  for (const unit of unitsInHashOrder(samples, relations)) {
    if (unit.some((index) => seen[index] || sets[index] !== 'train')) continue;
    const members = unit.map((index) => samples.at(index) as SplitSample);
    const classes = members.flatMap(({ label, shows = [label] }) => shows);
    const labels = [...new Set(members.map(({ label }) => label))];
    const need = (set: SplitName) => labels.reduce((sum, label) => sum + lost.of(`${set} ${label}`), 0);
    const [set] = refilled.filter((one) => need(one) >= unit.length / 2).sort((a, b) => need(b) - need(a));
    if (!set || [...groupBy(classes, (name) => name)].some(([name, { length }]) => spare.of(name) < length)) continue;
    for (const index of unit) sets[index] = set;
    for (const { label } of members) lost.add(`${set} ${label}`, -1);
    for (const name of classes) spare.add(name, -1);
  }
  return sets;
}

/** Returns the indices of the samples, with those that are related in any way together. */
function unitsInHashOrder(samples: Column<SplitSample>, relations: Relations): number[][] {
  const ids = Array.from(samples, ({ id }) => id);
  const links = relations.flatMap((keys, kind) =>
    ids.flatMap((id, index) => (keys[index] === -1 ? [] : [{ id, key: `${kind} ${keys[index]}` }])),
  );
  const leaders = leadersOf(
    links,
    ({ key }) => key,
    ({ id }) => id,
  );
  const units = [...groupBy(ids.keys(), (index) => leaders.get(ids[index] as string) ?? ids[index])];
  return Array.from(
    hashOrder(units.length, (unit) => `unseen ${units[unit]?.[0]}`),
    (unit) => units[unit]?.[1] as number[],
  );
}

class Counts {
  readonly #counts = new Map<string, number>();

  of(key: string): number {
    return this.#counts.get(key) ?? 0;
  }

  add(key: string, change: number): void {
    this.#counts.set(key, this.of(key) + change);
  }
}

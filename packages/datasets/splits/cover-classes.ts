// Moves whole groups between splits until each split contains every class, as far as the groups allow. Best-epoch
// selection sees only the classes in the validation set, and a class without test samples has no metrics.

import { type SplitName, splitNames } from '@thaw/common/data/manifest.ts';

export interface Groups {
  /** Group indices, in an order that is independent of the listing order. */
  readonly order: Uint32Array;
  /** Number of samples in each group. */
  readonly sizes: readonly number[];
  /** The classes that occur in a group. */
  classesOf(group: number): Iterable<string>;
}

type Sizes = Readonly<Record<SplitName, number>>;

/**
 * Reassigns groups to splits in place. `targets` is each split's target size; a split with a target of 0 stays empty.
 */
export function coverClasses(sets: SplitName[], groups: Groups, targets: Sizes): void {
  const assignment = new GroupAssignment(sets, groups, targets);
  const rarest = [...assignment.groupsByClass].sort(([a, m], [b, n]) => m.length - n.length || (a < b ? -1 : 1));
  let moved = 0;
  // Repeat, because one move can make another one useful.
  for (let before = -1; moved > before; ) {
    before = moved;
    for (const [label, classGroups] of rarest) {
      for (const set of assignment.splitsWithout(label)) {
        const best = assignment.bestFor(set, classGroups);
        if (best === undefined) continue;
        assignment.move(best, set);
        moved += 1;
      }
    }
  }
  if (moved > 0) assignment.trim();
}

/**
 * Moves groups into the training set until it has every class, swapping out a redundant group for each. Modifies the
 * assignment in place.
 */
export function coverTrainingClasses(
  sets: SplitName[],
  { order, classesOf }: Pick<Groups, 'order' | 'classesOf'>,
): void {
  const counts = new Map<string, number>();
  const put = (group: number, set: SplitName): void => {
    const change = set === 'train' ? 1 : -1;
    for (const label of classesOf(group)) counts.set(label, (counts.get(label) ?? 0) + change);
    sets[group] = set;
  };
  for (const group of order) if (sets[group] === 'train') put(group, 'train');
  for (const group of order) {
    const from = sets[group] as SplitName;
    if (from === 'train' || [...classesOf(group)].every((label) => (counts.get(label) ?? 0) > 0)) continue;
    put(group, 'train');
    const isSpare = (other: number): boolean =>
      other !== group &&
      sets[other] === 'train' &&
      [...classesOf(other)].every((label) => (counts.get(label) ?? 0) > 1);
    const spare = order.find(isSpare);
    if (spare !== undefined) put(spare, from);
  }
}

class GroupAssignment {
  /** The groups that contain each class, sorted like `Groups.order`. */
  readonly groupsByClass = new Map<string, number[]>();
  readonly #sets: SplitName[];
  readonly #groups: Groups;
  /** Target number of samples in each split. */
  readonly #wanted: Sizes;
  /** The splits with a nonzero target size. */
  readonly #used: readonly SplitName[];
  readonly #samples = { train: 0, validation: 0, test: 0 };
  /** For each class, the number of groups in each split that contain it. */
  readonly #counts = new Map<string, Record<SplitName, number>>();

  constructor(sets: SplitName[], groups: Groups, targets: Sizes) {
    this.#sets = sets;
    this.#groups = groups;
    this.#wanted = targets;
    this.#used = splitNames.filter((set) => targets[set] > 0);
    for (const group of groups.order) {
      const set = sets[group] as SplitName;
      this.#samples[set] += groups.sizes[group] as number;
      for (const label of groups.classesOf(group)) {
        const classGroups = this.groupsByClass.get(label);
        if (classGroups) classGroups.push(group);
        else this.groupsByClass.set(label, [group]);
        const counts = this.#counts.get(label) ?? { train: 0, validation: 0, test: 0 };
        counts[set] += 1;
        this.#counts.set(label, counts);
      }
    }
  }

  /** Returns the splits that lack a class, if the class has enough groups for all splits. */
  splitsWithout(label: string): SplitName[] {
    const hasEnoughGroups = (this.groupsByClass.get(label)?.length ?? 0) >= this.#used.length;
    return hasEnoughGroups ? this.#used.filter((set) => this.#countOf(label)[set] === 0) : [];
  }

  /** Returns the group whose move to this split improves class coverage the most; undefined if none improves it. */
  bestFor(set: SplitName, classGroups: readonly number[]): number | undefined {
    let [best, bestGain, bestError]: [number | undefined, number, number] = [undefined, 0, 0];
    for (const group of classGroups) {
      const gain = this.#gainOf(group, set);
      const error = this.#errorAfter(group, set);
      if (gain < bestGain || (gain === bestGain && (best === undefined || error >= bestError))) continue;
      [best, bestGain, bestError] = [group, gain, error];
    }
    return best;
  }

  move(group: number, set: SplitName): void {
    const from = this.#sets[group] as SplitName;
    const size = this.#groups.sizes[group] as number;
    this.#sets[group] = set;
    this.#samples[from] -= size;
    this.#samples[set] += size;
    for (const label of this.#groups.classesOf(group)) {
      this.#countOf(label)[from] -= 1;
      this.#countOf(label)[set] += 1;
    }
  }

  /** Moves redundant groups from oversized splits back to the training set. */
  trim(): void {
    for (const group of this.#groups.order) {
      const set = this.#sets[group] as SplitName;
      if (set === 'train' || this.#samples[set] <= this.#wanted[set]) continue;
      const isNeeded = [...this.#groups.classesOf(group)].some((label) => this.#countOf(label)[set] === 1);
      if (!isNeeded && this.#errorAfter(group, 'train') < this.#errorAfter(group, set)) this.move(group, 'train');
    }
  }

  #countOf(label: string): Record<SplitName, number> {
    return this.#counts.get(label) as Record<SplitName, number>;
  }

  /** Returns the net change in covered (class, split) pairs if a group moves. The training set never loses a class. */
  #gainOf(group: number, set: SplitName): number {
    const from = this.#sets[group] as SplitName;
    if (from === set) return 0;
    let gain = 0;
    for (const label of this.#groups.classesOf(group)) {
      const counts = this.#countOf(label);
      if (counts[from] === 1 && from === 'train') return 0;
      if (counts[from] === 1) gain -= 1;
      if (counts[set] === 0) gain += 1;
    }
    return gain;
  }

  /** Returns the total deviation from the target sizes, in samples, if a group moves. */
  #errorAfter(group: number, set: SplitName): number {
    const size = this.#groups.sizes[group] as number;
    const sizes = { ...this.#samples };
    sizes[this.#sets[group] as SplitName] -= size;
    sizes[set] += size;
    return splitNames.reduce((sum, name) => sum + Math.abs(sizes[name] - this.#wanted[name]), 0);
  }
}

// Counts the samples per class, so users can see whether their dataset was read as intended. A sample with annotations
// counts once for each class that it contains, but long videos count their actions.

import { classesIn } from '../labels/annotations.ts';
import { plural } from '../text/number-text.ts';
import { type DataManifest, type SampleColumns, type SplitName, splitNames } from './manifest.ts';

export type ClassCounts = { readonly class: string } & Readonly<Record<SplitName, number>>;

export interface ClassSizes {
  readonly classes: number;
  /** How many samples the largest class has. */
  readonly largest: number;
  /** Classes with the numbers of their samples: all, or the smallest where there are more than classesNamedMax. */
  readonly named: readonly { readonly class: string; readonly samples: number }[];
}

export const classesNamedMax = 12;
const smallestNamed = 3;
/** Characters that are shown of a class name in a list. */
const nameCharactersMax = 100;

type Counted = Pick<DataManifest, 'classes'> & {
  readonly sets: Readonly<Record<SplitName, Pick<SampleColumns, 'labels' | 'regions' | 'videos'>>>;
};

/** Samples per class for each split, indexed by label. */
export function countsByClass({ classes, sets }: Counted): Readonly<Record<SplitName, readonly number[]>> {
  const counts = { train: classes.map(() => 0), validation: classes.map(() => 0), test: classes.map(() => 0) };
  for (const set of splitNames) {
    const { labels, regions, videos } = sets[set];
    const count = (label: number): number => (counts[set][label] = (counts[set][label] ?? 0) + 1);
    const actions = videos?.flatMap(({ segments }) => segments.filter(({ isIgnored }) => !isIgnored));
    if (actions) for (const { label } of actions) count(label);
    else if (regions) for (const sample of regions) classesIn(sample).forEach(count);
    else for (const label of labels) count(label);
  }
  return counts;
}

export function classCounts(manifest: Counted): ClassCounts[] {
  const counts = countsByClass(manifest);
  const countOf = (set: SplitName, label: number): number => counts[set][label] ?? 0;
  return manifest.classes.map((name, label) => ({
    class: name,
    train: countOf('train', label),
    validation: countOf('validation', label),
    test: countOf('test', label),
  }));
}

export function classSizes(counts: readonly ClassCounts[]): ClassSizes {
  const sizes = counts.map(({ class: name, train, validation, test }) => {
    return { class: shortened(name), samples: train + validation + test };
  });
  const isShort = sizes.length <= classesNamedMax;
  const smallest = [...sizes].sort((a, b) => a.samples - b.samples);
  return {
    classes: sizes.length,
    largest: smallest.at(-1)?.samples ?? 0,
    named: isShort ? sizes : smallest.slice(0, smallestNamed),
  };
}

function shortened(name: string): string {
  return name.length > nameCharactersMax ? `${name.slice(0, nameCharactersMax)}…` : name;
}

/** The class sizes as a summary item; empty if the task has no classes. */
export function classSummary(counts: readonly ClassCounts[]): readonly string[] {
  return counts.length === 0 ? [] : [classSizesText(classSizes(counts))];
}

/**
 * The sizes of classes in words: "2 classes (cat: 40, dog: 38)", or "900 classes of 3 to 80 samples (fewest are
 * cat: 3, dog: 5, emu: 5)".
 */
export function classSizesText({ classes, largest, named }: ClassSizes): string {
  const list = named.map((one) => `${one.class}: ${one.samples}`).join(', ');
  if (named.length === classes) return `${classes} ${classes === 1 ? 'class' : 'classes'} (${list})`;
  const smallest = named[0]?.samples ?? 0;
  if (smallest === largest) return `${classes} classes of ${plural(largest, 'sample')} each`;
  return `${classes} classes of ${smallest} to ${plural(largest, 'sample')} (fewest are ${list})`;
}

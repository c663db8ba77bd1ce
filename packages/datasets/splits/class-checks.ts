// Checks that a dataset has at least two classes, samples in every split, and every class in the training set.

import path from 'node:path';
import { type SplitName, splitNames } from '@thaw/common/data/manifest.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { classesIn } from '@thaw/common/labels/annotations.ts';
import { compareNames } from '@thaw/common/text/compare-names.ts';
import { listText } from '@thaw/common/text/list-text.ts';
import { plural } from '@thaw/common/text/number-text.ts';
import { hashSplitOf } from '@thaw/job/resolve.ts';
import type { ResolvedSplit } from '@thaw/job/resolved-job.ts';
import type { ListedSample, SampleList } from '../sample-list.ts';
import { perSplit } from './per-split.ts';
import type { Assignment } from './related-samples.ts';

const classesListedMax = 5;

/** Requires at least two classes. The last argument is the dataset's path. Throws DataInvalid. */
export function requireClasses(classes: readonly string[], samples: SampleList, location: string): void {
  if (classes.length >= 2) return;
  const [only = ''] = classes;
  const inner = new Set<string | undefined>();
  let areDeep = true;
  for (const id of samples.ids) {
    const parts = id.split('/');
    areDeep &&= parts.length > 2;
    if (id.startsWith(`${only}/`)) inner.add(parts[1]);
  }
  const hint = inner.size > 1 && areDeep ? `, as in "file:${path.join(location, only)}"` : '';
  const found = `${location} has only one class ("${only}")`;
  throw new ThawError('DataInvalid', `spec.data.source: ${found}; expected two or more${hint}`);
}

export interface SplitAssignment {
  readonly sets: Assignment;
  readonly split: ResolvedSplit;
  readonly dividedBy: 'fractions' | 'column' | 'folders';
  /** The constraints that can leave a split empty, each with its remedy. */
  readonly obstacles?: readonly string[];
}

/** Requires samples in every split. Throws DataInvalid. */
export function requireSamples(
  samples: SampleList,
  { sets, split: given, dividedBy, obstacles = [] }: SplitAssignment,
): void {
  const empty = splitNames.find((set) => !sets.includes(set));
  if (empty === undefined) return;
  if (dividedBy === 'column') {
    const found = `the dataset's own splits have no ${empty} sample`;
    const expected = `expected samples in every split, or fractions in data.split, to split all ${samples.length} samples by hash`;
    throw new ThawError('DataInvalid', `spec.data.source: ${found}; ${[...obstacles, expected].join('; ')}`);
  }
  const split = dividedBy === 'fractions' ? hashSplitOf(given) : given;
  const requested = split.kind === 'hash' ? `${split[empty]} of ${sampleCountText(samples)}` : split[empty];
  const found = `the ${empty} set is empty (${requested})`;
  const isStable = split.kind === 'hash' && split.isStable;
  const remedy = isStable
    ? '; a repeating job splits by hash alone, so add samples or use a table with a split column'
    : '';
  throw new ThawError(
    'DataInvalid',
    `spec.data.split.${empty}: ${[found, 'every split needs samples', ...obstacles].join('; ')}${remedy}`,
  );
}

/** Describes the number of samples and of groups, which matters because groups are never split. */
function sampleCountText(samples: SampleList): string {
  const groups = new Set(Array.from(samples, ({ group }) => group));
  return groups.has(undefined)
    ? `${samples.length} samples`
    : `${samples.length} samples in ${plural(groups.size, 'group')}`;
}

/** Returns the classes that are missing from each split. */
function missingClasses(samples: SampleList, sets: Assignment): Record<SplitName, string[]> {
  const found = classesPerSplit(samples, sets, ({ label }) => [label]);
  return perSplit((set) => samples.labels.filter((name) => !found[set].has(name)).sort(compareNames));
}

/**
 * Requires training samples of every class, and returns warnings about classes that are missing from another split.
 * Throws DataInvalid.
 */
export function requireTrainSamples(samples: SampleList, sets: Assignment): string[] {
  const { train, validation, test } = missingClasses(samples, sets);
  if (train.length > 0) {
    const expected = 'expected every class in the training set';
    throw new ThawError(
      'DataInvalid',
      `spec.data.split: found no training sample of ${listText(train, classesListedMax)}; ${expected}`,
    );
  }
  const validationWarning = `no validation sample has ${listText(validation, classesListedMax)}: the choice of the best epoch ignores such classes`;
  const testWarning = `no test sample has ${listText(test, classesListedMax)}: test metrics do not cover such classes`;
  return [...(validation.length > 0 ? [validationWarning] : []), ...(test.length > 0 ? [testWarning] : [])];
}

/** Returns the classes that occur in each split. By default they are those of the samples' annotations. */
export function classesPerSplit(
  samples: SampleList,
  sets: Assignment,
  classesOf = (sample: ListedSample) => annotatedNames(sample, samples.annotationClasses),
): Record<SplitName, ReadonlySet<string>> {
  const found = perSplit(() => new Set<string>());
  for (const [index, set] of sets.entries())
    if (set) for (const name of classesOf(samples.at(index) as ListedSample)) found[set].add(name);
  return found;
}

export function annotatedNames({ regions }: ListedSample, names: readonly string[]): string[] {
  return Array.from(classesIn(regions as Uint8Array), (label) => names[label] as string);
}

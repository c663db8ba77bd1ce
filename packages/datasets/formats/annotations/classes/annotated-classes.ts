// Collects the classes that occur in a dataset's annotations, and checks that each occurs in the training set.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { background } from '@thaw/common/labels/label.ts';
import { type LabelKind, labelRules } from '@thaw/common/labels/label-kinds.ts';
import { compareNames } from '@thaw/common/text/compare-names.ts';
import type { SampleList } from '../../../sample-list.ts';
import { classesPerSplit } from '../../../splits/class-checks.ts';
import type { Assignment } from '../../../splits/related-samples.ts';

interface ClassOptions {
  readonly labels: LabelKind;
  /** Path of the dataset, for messages. */
  readonly location: string;
}

/**
 * Returns the classes in model output order, background first; empty for tasks without annotations. Throws DataInvalid.
 */
export function annotatedClasses(listed: SampleList, sets: Assignment, { labels, location }: ClassOptions): string[] {
  const { stored, stratified, region, textLayout } = labelRules(labels);
  if (stored !== 'annotations') return [];
  const { train: inTraining, validation, test } = classesPerSplit(listed, sets);
  const present = new Set([...inTraining, ...validation, ...test]);
  if (stratified === 'nothing') return [...present].sort(compareNames);
  requireEnoughClasses([...present], { labels, location });
  const missing = [...present].filter((name) => !inTraining.has(name)).sort(compareNames);
  if (missing.length > 0) {
    const found = `found no ${region === 'segments' ? 'video' : textLayout ? 'text' : 'image'} with ${missing.slice(0, 5).join(', ')} in the training set`;
    throw new ThawError('DataInvalid', `spec.data.split: ${found}; expected every class in the training set`);
  }
  const others = [...present].filter((name) => name !== background).sort(compareNames);
  return present.has(background) ? [background, ...others] : others;
}

function requireEnoughClasses(present: readonly string[], { labels, location }: ClassOptions): void {
  const { region, title } = labelRules(labels);
  // Every pixel has a class, so one class leaves nothing to learn.
  if (present.length >= (region === 'pixels' ? 2 : 1)) return;
  const found = present.length === 0 ? 'has no annotations' : `has only one class ("${present[0]}")`;
  const expected = `expected ${region === 'pixels' ? 'at least two classes' : title}`;
  throw new ThawError('DataInvalid', `spec.data.source: ${location} ${found}; ${expected}`);
}

// Collects the classes that occur in a dataset's annotations, and checks that each occurs in the training set.

import type { SplitName } from '@thaw/common/data/manifest.ts';
import { classesIn } from '@thaw/common/data/regions.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { compareNames } from '@thaw/common/model/weights/tensor-layout.ts';
import type { Objective } from '@thaw/common/objectives/objective.ts';
import type { SampleList } from '../../../sample-list.ts';
import { background } from './class-words.ts';

interface Asked {
  readonly labels: Objective['labels'];
  /** Path of the dataset, for messages. */
  readonly place: string;
}

/**
 * Returns the classes in model output order, background first; empty for tasks without annotations. Throws DataInvalid.
 */
export function shownClasses(listed: SampleList, sets: readonly SplitName[], { labels, place }: Asked): string[] {
  if (['classes', 'numbers', 'replies', 'none'].includes(labels)) return [];
  const [shown, learned] = [new Set<string>(), new Set<string>()];
  let row = 0;
  for (const { regions } of listed) {
    for (const label of classesIn(regions as Uint8Array)) {
      const name = listed.regionNames[label] as string;
      shown.add(name);
      if (sets[row] === 'train') learned.add(name);
    }
    row += 1;
  }
  requireEnough([...shown], { labels, place });
  if (labels === 'answers') return [...shown].sort(compareNames);
  const missing = [...shown].filter((name) => !learned.has(name)).sort(compareNames);
  if (missing.length > 0) {
    const found = `found no ${labels === 'moments' ? 'video' : 'image'} with ${missing.slice(0, 5).join(', ')} in the training set`;
    throw new ThawError('DataInvalid', `spec.data.split: ${found}; expected every class in the training set`);
  }
  const others = [...shown].filter((name) => name !== background).sort(compareNames);
  return shown.has(background) ? [background, ...others] : others;
}

function requireEnough(shown: readonly string[], { labels, place }: Asked): void {
  if (shown.length >= (labels === 'masks' ? 2 : 1)) return;
  const found = shown.length === 0 ? 'has no annotations' : `has only one class ("${shown[0]}")`;
  const wanted = { masks: 'at least two classes', moments: 'action segments with start, end and class' };
  const expected = `expected ${labels === 'masks' || labels === 'moments' ? wanted[labels] : 'objects with bounding boxes'}`;
  throw new ThawError('DataInvalid', `spec.data.source: ${place} ${found}; ${expected}`);
}

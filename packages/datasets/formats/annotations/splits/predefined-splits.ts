// Decides whether a dataset's predefined splits can be used. A missing validation or test set is created during
// splitting.

import { type SplitName, splitNames } from '@thaw/common/data/manifest.ts';
import type { ListedImage } from '../listed-image.ts';

type InSplit = Pick<ListedImage, 'set'>;

export function haveSplits(all: readonly InSplit[]): boolean {
  const found = splitsOf(all);
  return found.length > 1 && found.includes('train') && all.every(({ set }) => set !== undefined);
}

/** Warns if the dataset has predefined splits that cannot be used. */
export function predefinedSplitWarnings(all: readonly InSplit[]): string[] {
  const found = splitsOf(all);
  const isOne = found.length === 1;
  if (found.length === 0 || haveSplits(all) || (isOne && all.every(({ set }) => set !== undefined))) return [];
  const others = isOne ? 'also images outside it' : 'also images outside them';
  const why = found.includes('train') ? others : 'no training set';
  const sets = `the ${isOne ? 'split' : 'splits'} ${found.join(' and ')}`;
  return [`found ${sets} but ${why}, so all images are split again`];
}

function splitsOf(all: readonly InSplit[]): SplitName[] {
  return splitNames.filter((name) => all.some(({ set }) => set === name));
}

// Pictures that come in folders or lists for training, validation or test keep their sets. A missing set is made when
// samples are divided.

import { type SplitName, splitNames } from '@thaw/common/data/manifest.ts';
import type { ListedPicture } from '../listed-picture.ts';

type InSet = Pick<ListedPicture, 'set'>;

export function haveSets(all: readonly InSet[]): boolean {
  const found = setsOf(all);
  return found.length > 1 && found.includes('train') && all.every(({ set }) => set !== undefined);
}

/** A warning where pictures lie in sets that cannot be kept, because people expect the sets that they see. */
export function setWarnings(all: readonly InSet[]): string[] {
  const found = setsOf(all);
  const isOne = found.length === 1;
  if (found.length === 0 || haveSets(all) || (isOne && all.every(({ set }) => set !== undefined))) return [];
  const others = isOne ? 'pictures outside of it' : 'pictures in none of them';
  const why = found.includes('train') ? others : 'none for train';
  const sets = `the ${isOne ? 'set' : 'sets'} ${found.join(' and ')}`;
  return [`found ${sets} and ${why}, so that all pictures are divided anew`];
}

function setsOf(all: readonly InSet[]): SplitName[] {
  return splitNames.filter((name) => all.some(({ set }) => set === name));
}

// Prints a line for each download, even without a terminal, because a download may take minutes.

import type { Fetching } from '@thaw/fetching/fetching.ts';
import type { World } from '../world.ts';
import { writeText } from './write-text.ts';

export function sayFetching({ stderr }: Pick<World, 'stderr'>): Fetching {
  return (what) => void writeText(stderr, `downloading ${what}\n`);
}

// Writes a line while a command waits for the network, also where nobody watches, because it may wait for minutes.

import type { Fetching } from '@thaw/fetching/fetching.ts';
import type { World } from '../world.ts';
import { writeText } from './write-text.ts';

export function sayFetching({ stderr }: Pick<World, 'stderr'>): Fetching {
  return (what) => void writeText(stderr, `fetching ${what}\n`);
}

// Prints a line for each download, even without a terminal, because a download may take minutes.

import { writeText } from '../write-text.ts';
import type { World } from './world.ts';

export function downloadReporter({ stderr }: Pick<World, 'stderr'>): (what: string) => void {
  return (what) => void writeText(stderr, `downloading ${what}\n`);
}

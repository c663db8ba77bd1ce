// Prints a command's current activity if it takes longer than a few seconds.

import type { World } from '@thaw/terminal/command/world.ts';
import { writeText } from '@thaw/terminal/write-text.ts';

const silentMilliseconds = 3000;

/** Runs `work`. `activity` describes it, for example "reading the data". */
export async function announceIfSlow<T>(
  { stderr }: Pick<World, 'stderr'>,
  activity: string,
  work: () => Promise<T>,
): Promise<T> {
  const timer = setTimeout(() => void writeText(stderr, `${activity} …\n`), silentMilliseconds);
  try {
    return await work();
  } finally {
    clearTimeout(timer);
  }
}

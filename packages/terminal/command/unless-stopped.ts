// Runs work that the user can interrupt at any time.

import { type Stopping, watchSignals } from './signals.ts';
import type { World } from './world.ts';

const stoppedByUser = 130;

/**
 * Returns the result of `work`. After Ctrl-C, it sets exit status 130, calls `cleanUp` to clean up, and returns null.
 */
export async function unlessStopped<T>(
  world: World,
  work: (stopping: Stopping) => Promise<T>,
  cleanUp: () => void = () => undefined,
): Promise<T | null> {
  const stopping = watchSignals(world.env);
  try {
    const result = await Promise.race([work(stopping), stopping.requested.then(() => null)]);
    if (stopping.isRequested) world.exitWith(stoppedByUser);
    return stopping.isRequested ? null : result;
  } finally {
    if (stopping.isRequested) cleanUp();
    stopping.release();
  }
}

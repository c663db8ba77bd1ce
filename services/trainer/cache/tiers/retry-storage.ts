// Waits out a disk's transient errors, such as those of a network file system. A bucket's client has its own retries.

import timers from 'node:timers/promises';
import { toThawError } from '@thaw/common/errors/thaw-error.ts';

/** Together, the pauses are shorter than the time after which a trainer counts as hung. */
const usualPauseSeconds = [1, 2, 4, 8, 16];

/** Repeats `attempt` while it throws StorageFailed, and returns the error's message if that does not end. */
export async function retryStorage<T>(
  attempt: () => Promise<T>,
  pauseSeconds = usualPauseSeconds,
): Promise<T | string> {
  for (let tries = 0; ; tries++) {
    try {
      return await attempt();
    } catch (thrown) {
      const [{ code, message }, seconds] = [toThawError(thrown), pauseSeconds[tries]];
      if (code !== 'StorageFailed') throw thrown;
      if (seconds === undefined) return message;
      await timers.setTimeout(1000 * seconds);
    }
  }
}

// Retries listening on a port that is still in use, as happens briefly after a restart.

import { setTimeout as delay } from 'node:timers/promises';

const attemptsMax = 20;
const pauseMilliseconds = 250;

/** Tries `listen` again as long as the address is in use, for 5 s. Rejects as `listen` does. */
export async function listenWithRetries<T>(listen: () => Promise<T>): Promise<T> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await listen();
    } catch (thrown) {
      const isInUse = thrown instanceof Error && thrown.message.includes('EADDRINUSE');
      if (!isInUse || attempt === attemptsMax) throw thrown;
      await delay(pauseMilliseconds);
    }
  }
}

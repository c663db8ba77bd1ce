// Retries listening on a port that is still in use, as happens briefly after a restart.

import { retry } from '../errors/retry.ts';
import { messageOf } from '../errors/thaw-error.ts';

const attemptsMax = 20;
const pauseMilliseconds = 250;

/** Tries `listen` again as long as the address is in use, for 5 s. Rejects as `listen` does. */
export function listenWithRetries<T>(listen: () => Promise<T>): Promise<T> {
  const pauseAfter = (thrown: unknown, tries: number) =>
    messageOf(thrown).includes('EADDRINUSE') && tries < attemptsMax ? pauseMilliseconds : undefined;
  return retry(listen, { pauseAfter });
}

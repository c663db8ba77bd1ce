// Retries requests with exponential backoff, or after the delay that the server specifies. Permanent errors (a
// ThawError, RetriesExhausted or a disk error) are thrown immediately.

import { setTimeout as delay } from 'node:timers/promises';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { reasonOf } from '@thaw/common/network/fetch-failure.ts';
import type { WithDownloadListener } from './download-listener.ts';
import type { Refusal } from './file-server.ts';

export interface RetryPolicy extends WithDownloadListener {
  readonly triesMax: number;
  /** Pause before the second try; it doubles before each further one. */
  readonly pauseMilliseconds: number;
  /** A description of the request, passed to `fetching` during a rate-limit wait. */
  readonly shown: string;
  /** Maximum total seconds of server-specified waits. They do not count as attempts. */
  readonly busySecondsMax?: number | undefined;
  /** Waits for so many milliseconds; tests replace it. */
  readonly pause?: ((milliseconds: number) => Promise<unknown>) | undefined;
}

/** Default limit for those waits. The Hub's rate-limit window is five minutes. */
export const busySecondsMaxDefault = 300;

/** Thrown for a transient error response. */
export class ServerBusy extends Error {
  readonly afterSeconds: number | undefined;

  constructor({ reason, afterSeconds }: Refusal) {
    super(reason);
    this.afterSeconds = afterSeconds;
  }
}

/** Thrown after the last attempt, with the reason and the number of attempts. */
export class RetriesExhausted extends Error {}

export async function retryRequest<T>(attempt: () => Promise<T>, policy: RetryPolicy): Promise<T> {
  const { triesMax, pauseMilliseconds, shown, busySecondsMax = busySecondsMaxDefault, pause = delay } = policy;
  let waitedSeconds = 0;
  for (let tries = 1; ; ) {
    try {
      return await attempt();
    } catch (thrown) {
      if (thrown instanceof ThawError || thrown instanceof RetriesExhausted || isDiskError(thrown)) throw thrown;
      const seconds = thrown instanceof ServerBusy ? thrown.afterSeconds : undefined;
      if (seconds !== undefined && seconds > 0) {
        waitedSeconds += seconds;
        if (waitedSeconds > busySecondsMax) {
          throw new RetriesExhausted(`${reasonOf(thrown)}; try again in ${seconds} s`, { cause: thrown });
        }
        policy.fetching?.(`${shown} in ${seconds} s, when the server accepts requests again`);
        await pause(seconds * 1000);
        continue;
      }
      if (tries >= triesMax) {
        throw new RetriesExhausted(`${reasonOf(thrown)}${tries > 1 ? ` (${tries} tries)` : ''}`, { cause: thrown });
      }
      await pause(pauseMilliseconds * 2 ** (tries - 1));
      tries += 1;
    }
  }
}

const diskErrors = new Set(['ENOSPC', 'EDQUOT', 'EROFS', 'EACCES', 'EIO']);

function isDiskError(thrown: unknown): boolean {
  return diskErrors.has((thrown as NodeJS.ErrnoException).code ?? '');
}

// The retry policy for HTTP requests: jittered exponential backoff, or the delay that the server specifies. Permanent
// errors (a ThawError, RetriesExhausted or a disk error) are thrown immediately.

import type { RetryPolicy } from '../errors/retry.ts';
import { ThawError } from '../errors/thaw-error.ts';
import { isMisconfigured, reasonOf } from './fetch-failure.ts';
import type { Refusal } from './refusal.ts';
import type { RetryDeadline } from './retry-deadline.ts';

export interface RequestRetryOptions {
  /** The requested file, for messages. */
  readonly shown: string;
  /** Default: 5. */
  readonly triesMax?: number;
  /** Longest pause before the second try; it doubles before each further one. Default: 250. */
  readonly pauseMilliseconds?: number;
  /** Maximum total seconds of server-specified waits. They do not count as attempts. Default: 300. */
  readonly busySecondsMax?: number | undefined;
  /** Called during a server-specified wait. */
  readonly fetching?: ((what: string) => void) | undefined;
  /** Replaces `triesMax` and `busySecondsMax` with a time limit. It is read again after each failure. */
  readonly deadline?: (() => RetryDeadline | undefined) | undefined;
  /** Tests replace the timing. */
  readonly timing?: RetryTiming | undefined;
}

export interface RetryTiming {
  pause(milliseconds: number): Promise<unknown>;
  /** Returns a number in [0, 1]. */
  random(): number;
}

/** Bounds the time that a job stays idle after an outage has ended. */
const pauseMillisecondsMax = 10_000;
/** The Hub's rate-limit window. */
const busySecondsMaxDefault = 300;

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

/**
 * Throws RetriesExhausted, or BucketUnavailable at the time limit. An attempt calls `progressed` when it has received
 * bytes that later attempts will not request again, which resets all limits.
 */
export function requestRetries(options: RequestRetryOptions): RetryPolicy {
  const { shown, triesMax = 5, pauseMilliseconds = 250, busySecondsMax = busySecondsMaxDefault } = options;
  const { pause, random = Math.random } = options.timing ?? {};
  const request = { shown };
  let [tries, busySeconds] = [0, 0];
  const reset = (): void => {
    [tries, busySeconds] = [0, 0];
    options.deadline?.()?.forget(request);
  };
  const backoff = (): number =>
    Math.min(pauseMillisecondsMax, pauseMilliseconds * 2 ** (tries - 1)) * (0.5 + random() / 2);

  const pauseAfter = (cause: unknown): number => {
    if (isPermanent(cause)) throw cause;
    const reason = reasonOf(cause);
    const afterSeconds = (cause instanceof ServerBusy && cause.afterSeconds) || 0;
    const deadline = isMisconfigured(cause) ? undefined : options.deadline?.();
    if (!deadline && afterSeconds > 0) {
      busySeconds += afterSeconds;
      if (busySeconds > busySecondsMax)
        throw new RetriesExhausted(`${reason}; try again in ${afterSeconds} s`, { cause });
      options.fetching?.(`${shown} in ${afterSeconds} s, when the server accepts requests again`);
      return afterSeconds * 1000;
    }
    tries += 1;
    if (deadline) return deadline.failed(request, reason, Math.max(backoff(), afterSeconds * 1000));
    if (tries < triesMax) return backoff();
    throw new RetriesExhausted(`${reason}${tries > 1 ? ` (${tries} tries)` : ''}`, { cause });
  };

  return { pauseAfter, reset, pause };
}

const diskErrors = new Set(['ENOSPC', 'EDQUOT', 'EROFS', 'EACCES', 'EIO']);

/** Whether a retry cannot help. */
export function isPermanent(thrown: unknown): boolean {
  const isDiskError = diskErrors.has((thrown as NodeJS.ErrnoException).code ?? '');
  return thrown instanceof ThawError || thrown instanceof RetriesExhausted || isDiskError;
}

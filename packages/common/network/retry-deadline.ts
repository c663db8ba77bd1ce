// Tracks the failing bucket requests of one process. It limits how long each is retried, and reports whether the
// process is waiting for the bucket, and why.

import { ThawError } from '../errors/thaw-error.ts';
import { type Clock, systemClock } from '../system/clock.ts';

/** The default of `bucket.retrySeconds`. */
export const bucketRetrySecondsDefault = 900;
/** Single requests fail all the time, so only a longer delay is reported as a wait. */
const unreportedMilliseconds = 5000;

/** Identifies one request across its tries. */
interface FailingRequest {
  readonly shown: string;
}

export class RetryDeadline {
  /** How long a request is retried without progress. */
  retrySeconds = bucketRetrySecondsDefault;
  /** The advice in the error at the time limit. */
  remedy = 'check the server and the network, or raise spec.bucket.retrySeconds';
  readonly #onChange: (problem: string | null) => void;
  readonly #clock: Pick<Clock, 'monotonic'>;
  readonly #failingSince = new Map<FailingRequest, number>();
  /** The latest error of each failing request that is reported. The wait lasts while there are any. */
  readonly #problems = new Map<FailingRequest, string>();
  #waitingSince: number | null = null;
  #earlierWaitSeconds = 0;
  #retries = 0;

  /** `onChange` receives the problem when a wait begins, and null when it ends. */
  constructor(onChange: (problem: string | null) => void, clock: Pick<Clock, 'monotonic'> = systemClock) {
    this.#onChange = onChange;
    this.#clock = clock;
  }

  /** Why the process is waiting for the bucket; null if it is not. */
  get problem(): string | null {
    return this.#problems.values().next().value ?? null;
  }

  get retries(): number {
    return this.#retries;
  }

  /** The duration of all waits so far. */
  get waitSeconds(): number {
    const now = this.#clock.monotonic();
    return this.#earlierWaitSeconds + (now - (this.#waitingSince ?? now)) / 1000;
  }

  /** Records a transient failure, and returns the pause clipped to the time limit. Throws BucketUnavailable after it. */
  failed(request: FailingRequest, reason: string, pauseMilliseconds: number): number {
    const now = this.#clock.monotonic();
    const since = this.#failingSince.get(request) ?? now;
    const leftMilliseconds = since + this.retrySeconds * 1000 - now;
    if (leftMilliseconds <= 0) {
      const found = `${request.shown} has been unavailable for ${this.retrySeconds} s: ${reason}`;
      throw new ThawError('BucketUnavailable', `${found}; ${this.remedy}`);
    }
    this.#failingSince.set(request, since);
    this.#retries += 1;
    if (now + pauseMilliseconds - since >= unreportedMilliseconds)
      this.#problems.set(request, `${request.shown}: ${reason}`);
    if (this.#problems.size > 0 && this.#waitingSince === null) {
      this.#waitingSince = now;
      this.#onChange(this.problem);
    }
    return Math.min(pauseMilliseconds, leftMilliseconds);
  }

  /** Records that a request has made progress or has ended. */
  forget(request: FailingRequest): void {
    this.#failingSince.delete(request);
    if (!this.#problems.delete(request) || this.#problems.size > 0) return;
    this.#earlierWaitSeconds = this.waitSeconds;
    this.#waitingSince = null;
    this.#onChange(null);
  }
}

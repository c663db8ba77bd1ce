// What all gRPC calls share: their retry policy, and the conversion of their replies and errors.

import { type requestCallback, type ServiceError, status } from '@grpc/grpc-js';
import type { ErrorCode } from '../../errors/catalogue.ts';
import type { RetryPolicy } from '../../errors/retry.ts';
import { ThawError } from '../../errors/thaw-error.ts';

/** Attempts without progress before giving up. */
const idleAttemptsMax = 5;
const retryDelayMilliseconds = 200;

export interface RetryWindow {
  /** Seconds to keep retrying an unreachable peer. Default: 1; use more if the peer may restart. */
  readonly patienceSeconds?: number | undefined;
}

/**
 * Retries transient failures: idleAttemptsMax times without progress, or for `patienceSeconds` if the peer is down.
 * `received` returns the bytes so far, which later attempts do not request again.
 */
export function callRetries(what: string, { patienceSeconds = 1 }: RetryWindow = {}, received = () => 0): RetryPolicy {
  const awayAttemptsMax = Math.max(idleAttemptsMax, (patienceSeconds * 1000) / retryDelayMilliseconds);
  let idleAttempts = 0;
  let before = received();
  return {
    pauseAfter(thrown) {
      idleAttempts = received() > before ? 0 : idleAttempts + 1;
      before = received();
      const attemptsMax = isUnavailable(thrown) ? awayAttemptsMax : idleAttemptsMax;
      if (!isTransient(thrown) || idleAttempts >= attemptsMax) throw asThawError(thrown, what);
      return retryDelayMilliseconds;
    },
  };
}

/** Starts a call that has one reply, and resolves with it. */
export function replyOf<Reply>(start: (done: requestCallback<Reply>) => unknown): Promise<Reply> {
  return new Promise((resolve, reject) => start((error, reply) => (error ? reject(error) : resolve(reply as Reply))));
}

const codeOfStatus: Partial<Record<status, ErrorCode>> = {
  [status.NOT_FOUND]: 'BlobNotFound',
  [status.DATA_LOSS]: 'BlobCorrupt',
  [status.RESOURCE_EXHAUSTED]: 'StorageFailed',
  [status.UNAUTHENTICATED]: 'AccessDenied',
  [status.PERMISSION_DENIED]: 'AccessDenied',
};

function asThawError(thrown: unknown, what: string): ThawError {
  if (thrown instanceof ThawError) return thrown;
  const { code, details, message } = thrown as Partial<ServiceError>;
  const known = code === undefined ? undefined : codeOfStatus[code];
  return new ThawError(known ?? 'CoordinatorLost', `${what}: ${details ?? message}`, { cause: thrown });
}

function isUnavailable(thrown: unknown): boolean {
  return (thrown as Partial<ServiceError>).code === status.UNAVAILABLE;
}

function isTransient(thrown: unknown): boolean {
  const { code } = thrown as Partial<ServiceError>;
  return isUnavailable(thrown) || code === status.INTERNAL || code === status.CANCELLED;
}

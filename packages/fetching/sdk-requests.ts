// Gives the calls of a provider's SDK the retries, outage handling and messages of Thaw's own requests. The SDK's own
// retries must be off.

import type { OutagePolicy } from '@thaw/common/environment/s3-environment.ts';
import { retry } from '@thaw/common/errors/retry.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { fetchExternal } from '@thaw/common/network/external-fetch.ts';
import { isBusy, type Refusal, readErrorResponse, redacted, withBufferedBody } from '@thaw/common/network/refusal.ts';
import { RetriesExhausted, requestRetries, ServerBusy } from '@thaw/common/network/request-retries.ts';
import type { Subject } from './bucket.ts';
import type { FileServer } from './file-server.ts';

export type Access = 'listed' | 'read' | 'written' | 'deleted';

export interface Provider {
  /** The HTTP status behind an error of the SDK; undefined if no response has arrived. */
  statusOf(thrown: unknown): number | undefined;
  /** What to do about a status of 401 or 403. */
  remedy(access: Access): string;
}

export interface SdkRequests extends Pick<FileServer, 'refusal'> {
  readonly retryPolicy: NonNullable<FileServer['retryPolicy']>;
  /** Repeats a call of the SDK. Throws SourceNotFound, StorageFailed or BucketUnavailable. */
  call<T>(subject: Subject, access: Access, attempt: () => Promise<T>, isOptional?: boolean): Promise<T>;
  /** Sends a GET request once. `prepare` may ask the SDK for credentials. */
  get(prepare: () => Promise<[URL, RequestInit]>): Promise<Response | Refusal>;
}

export function sdkRequests(provider: Provider, outages: OutagePolicy | undefined): SdkRequests {
  const retryPolicy = {
    deadline: () => (outages?.isEndpointConfirmed ? outages.deadline : undefined),
    timing: outages?.timing,
  };
  const confirm = (): void => {
    if (outages) outages.isEndpointConfirmed = true;
  };
  const advised = (reason: string, status: number, access: Access): string =>
    status === 401 || status === 403 ? `${reason}; ${provider.remedy(access)}` : reason;
  /** Returns a permanent refusal, and throws for an error that a retry may overcome. */
  const refusalOf = (thrown: unknown, access: Access): Refusal & { readonly status: number } => {
    if (thrown instanceof ThawError) throw thrown;
    const [status, message] = [
      provider.statusOf(thrown),
      redacted(String((thrown as Error).message).split('\n')[0] ?? ''),
    ];
    // An SDK's error has the request with its credentials, which must not reach a log. That of `fetch` has not.
    if (status === undefined) throw thrown instanceof TypeError ? thrown : new Error(message);
    const reason = `the server returned ${status}: "${message}"`;
    if (isBusy(status)) throw new ServerBusy({ reason, isRetryable: true });
    return { reason: advised(reason, status, access), isRetryable: false, status };
  };
  return {
    retryPolicy,
    async call(subject, access, attempt, isOptional) {
      const once = () =>
        attempt().catch((thrown: unknown) => {
          const { reason, status } = refusalOf(thrown, access);
          throw accessFailed(subject, access, reason, status);
        });
      const result = await withBucketRetries({ ...subject, access, isOptional, retryPolicy }, once);
      confirm();
      return result;
    },
    async get(prepare) {
      const prepared = await prepare().catch((thrown: unknown) => refusalOf(thrown, 'read'));
      if (!Array.isArray(prepared)) return prepared;
      const response = await fetchExternal(prepared[0], { ...prepared[1], redirect: 'manual' });
      if (!response.ok) return withBufferedBody(response);
      confirm();
      return response;
    },
    async refusal(response) {
      const { refusal } = await readErrorResponse(response);
      return { ...refusal, reason: advised(refusal.reason, response.status, 'read') };
    },
  };
}

interface BucketCall extends Subject {
  readonly access: Access;
  /** Whether the call does not wait for the end of an outage. */
  readonly isOptional?: boolean | undefined;
  readonly retryPolicy: FileServer['retryPolicy'];
}

/** Throws SourceNotFound, StorageFailed or BucketUnavailable. */
export function withBucketRetries<T>(call: BucketCall, attempt: () => Promise<T>): Promise<T> {
  const { shown, access, isOptional, retryPolicy } = call;
  const policy = requestRetries({ ...retryPolicy, ...(isOptional && { deadline: undefined }), shown });
  return retry(attempt, policy).catch((thrown: unknown) => {
    throw thrown instanceof RetriesExhausted ? accessFailed(call, access, thrown.message) : thrown;
  });
}

export function accessFailed({ what, shown }: Subject, access: Access, reason: string, status?: number): ThawError {
  const code = access === 'listed' || access === 'read' ? 'SourceNotFound' : 'StorageFailed';
  return new ThawError(code, `${what}: ${shown} cannot be ${access}: ${reason}`, { data: { status } });
}

/** Remembers the result of `make`, unless it fails or `isStale` holds for it. Concurrent callers share one call. */
export function renewed<T>(make: () => Promise<T>, isStale: (made: T) => boolean = () => false): () => Promise<T> {
  let [current, making]: [{ readonly value: T } | null, Promise<T> | null] = [null, null];
  return async () => {
    if (current && !isStale(current.value)) return current.value;
    making ??= make().finally(() => {
      making = null;
    });
    current = { value: await making };
    return current.value;
  };
}

// The trainer's HTTP client for samples and features. Trainers have no credentials, so the coordinator presigns every
// URL. All transfers share one limit on requests and bytes in flight. A transfer keeps its share while it waits for a
// retry, so a throttling bucket receives fewer requests.

import { etagStamp, etagsOf, requireStamp } from '@thaw/common/data/etag-stamp.ts';
import { retry } from '@thaw/common/errors/retry.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { fetchExternal } from '@thaw/common/network/external-fetch.ts';
import { readErrorResponse } from '@thaw/common/network/refusal.ts';
import {
  RetriesExhausted,
  type RetryTiming,
  requestRetries,
  ServerBusy,
} from '@thaw/common/network/request-retries.ts';
import type { RetryDeadline } from '@thaw/common/network/retry-deadline.ts';
import {
  remainderOf,
  type SendRequest,
  stallTimer,
  streamRange,
  type WantedRange,
} from '@thaw/common/network/stream-range.ts';
import { semaphore } from '../data/semaphore.ts';
import { PendingWork } from './pending-work.ts';

/** Returns a presigned URL. It may be a cached one, unless `isRetry` reports that the server has rejected it. */
export type Locate = (isRetry: boolean) => Promise<string>;

/**
 * Every method retries transient errors, and throws BucketUnavailable at the time limit. A permanent refusal throws
 * SourceNotFound, or StorageFailed for a write, with the HTTP status in `data.status`.
 */
export interface BucketClient {
  /** Reads the bytes in [from, to). Throws BlobCorrupt if the object ends before `to`. */
  read(locate: Locate, range: { readonly from: number; readonly to: number }): Promise<Uint8Array<ArrayBuffer>>;
  write(locate: Locate, bytes: Uint8Array): Promise<void>;
  /** Streams an object of any size, and resumes at the same byte after a break. Throws DataInvalid if it has changed. */
  download(locate: Locate, download: Download): Promise<void>;
  /** Whether any transfer is unfinished. */
  isBusy(): boolean;
}

/** One try to get the remaining bytes of a download. */
export interface DownloadTry {
  /** Gets them from the server. */
  direct(): Promise<void>;
  /** Number of bytes so far. Another route continues from there with `write`. */
  received(): number;
  write(chunk: Uint8Array): Promise<void>;
}

export interface Download extends WantedRange {
  /** The file stamp that the object's ETag must match. */
  readonly stamp?: string | undefined;
  /** Receives each byte once, in order. */
  readonly write: (chunk: Uint8Array) => unknown;
  /** Wraps each try, so that it can get the bytes by another route. */
  readonly route?: (attempt: DownloadTry) => Promise<unknown>;
}

/** How long a presigned URL is reused; it is valid for an hour. */
export const urlReuseMilliseconds = 50 * 60_000;

export const requestsMax = 32;
/** A read of features counts as this share of a request. At a latency of 60 ms, a GPU can need over 50 of them at once. */
export const readWeight = 1 / 4;
/** Limits the buffers of reads and writes. A download holds only one chunk at a time. */
export const bufferedBytesMax = 128 * 2 ** 20;
const uploadChunkBytes = 2 ** 16;
/** Longer than for downloads, because the socket's buffer hides an upload's last megabytes of progress. */
const uploadStallMilliseconds = 60_000;

export function bucketClient(deadline: RetryDeadline, timing?: RetryTiming): BucketClient {
  const [withBytes, withRequest] = [semaphore(bufferedBytesMax), semaphore(requestsMax)];
  const transfers = new PendingWork();

  const transfer = (
    locate: Locate,
    attempt: (send: Send, progressed: () => void) => Promise<void>,
    weight = 1,
  ): Promise<void> => {
    const work = withRequest(weight, async () => {
      const first = new URL(await locate(false));
      const [send, shown] = [sender(first, locate), withoutSignature(first)];
      const policy = { shown, deadline: () => deadline, timing };
      await retry((progressed) => attempt(send, progressed), requestRetries(policy)).catch((thrown: unknown) => {
        throw thrown instanceof RetriesExhausted
          ? new ThawError('SettingInvalid', `${shown}: ${thrown.message}`)
          : thrown;
      });
    });
    return transfers.during(work);
  };

  const download = (locate: Locate, { offset, bytes, stamp, write, route }: Download, weight = 1): Promise<void> => {
    let received = 0;
    let firstStamp: string | undefined;
    const attempt = async (send: Send, progressed: () => void): Promise<void> => {
      const get: SendRequest = async (headers, signal) => {
        const response = await send(() => ({ headers, signal }));
        const etags = etagsOf(response.headers);
        // Without a known stamp, the parts of a resumed download must at least match each other.
        if (received === 0) firstStamp = etagStamp(etags[0] ?? '');
        requireStamp(withoutSignature(new URL(response.url)), etags, stamp ?? firstStamp);
        return response;
      };
      const take = async (chunk: Uint8Array): Promise<void> => {
        await write(chunk);
        received += chunk.length;
        progressed();
      };
      const direct = async (): Promise<void> => {
        for await (const chunk of streamRange(get, remainderOf({ offset, bytes }, received))) await take(chunk);
      };
      await (route ? route({ direct, received: () => received, write: take }) : direct());
    };
    return transfer(locate, attempt, weight);
  };

  return {
    download,
    read: (locate, { from, to }) =>
      withBytes(to - from, async () => {
        const bytes = new Uint8Array(to - from);
        let length = 0;
        const write = (chunk: Uint8Array): void => {
          bytes.set(chunk, length);
          length += chunk.length;
        };
        await download(locate, { offset: from, bytes: bytes.length, write }, readWeight);
        if (length === bytes.length) return bytes;
        const shown = withoutSignature(new URL(await locate(false)));
        throw new ThawError(
          'BlobCorrupt',
          `${shown}: found ${length} bytes at offset ${from}; expected ${bytes.length}`,
        );
      }),
    write: (locate, bytes) => withBytes(bytes.length, () => transfer(locate, (send) => upload(send, bytes))),
    isBusy: () => transfers.isBusy,
  };
}

/** Sends a request, and throws unless the response is successful. */
type Send = (request: () => RequestInit) => Promise<Response>;

/** Thrown for a signature whose credentials have expired. Only the coordinator knows whether it can renew them. */
export class CredentialsExpired extends Error {}

/** Sends requests to `first`, and has the URL signed again whenever the server rejects it. */
function sender(first: URL, locate: Locate): Send {
  let url = first;
  return async function send(request, isRetry = false): Promise<Response> {
    if (isRetry) url = new URL(await locate(true));
    const init = request();
    // Redirects are not followed, because only URLs checked by the coordinator may be requested.
    const response = await fetchExternal(...withProviderHeaders(url, { ...init, redirect: 'manual' }));
    if (response.ok) return response;
    const { refusal, isExpired } = await readErrorResponse(response);
    if (refusal.isRetryable) throw new ServerBusy(refusal);
    const { status } = response;
    // S3 reports an expired URL as AccessDenied, so only the refusal of a new URL is final.
    if (!isRetry && [400, 401, 403].includes(status)) return send(request, true);
    if (isExpired) throw new CredentialsExpired(`${refusal.reason}: the coordinator's credentials have expired`);
    const [code, verb, action] =
      init.method === 'PUT'
        ? (['StorageFailed', 'written', 'Put'] as const)
        : (['SourceNotFound', 'read', 'Get'] as const);
    const remedy = `check that the location exists, and that the coordinator's credentials allow ${permissionsFor(url)[action]}`;
    const found = `${withoutSignature(url)} cannot be ${verb}: ${refusal.reason}`;
    throw new ThawError(code, `${found}; ${remedy}`, { data: { status } });
  };
}

const isGoogleToken = (url: URL): boolean =>
  url.host === 'storage.googleapis.com' && url.searchParams.has('access_token');
const isAzureSignature = ({ searchParams }: URL): boolean => searchParams.has('sv') && searchParams.has('sig');

/** Google expects a token in a header, and Azure the type of a new blob. */
function withProviderHeaders(url: URL, init: RequestInit): [URL, RequestInit] {
  const adding = (headers: Record<string, string>): RequestInit => ({
    ...init,
    headers: { ...init.headers, ...headers },
  });
  if (isGoogleToken(url))
    return [
      new URL(withoutSignature(url)),
      adding({ authorization: `Bearer ${url.searchParams.get('access_token')}` }),
    ];
  return [url, init.method === 'PUT' && isAzureSignature(url) ? adding({ 'x-ms-blob-type': 'BlockBlob' }) : init];
}

function permissionsFor(url: URL): Record<'Get' | 'Put', string> {
  if (isGoogleToken(url))
    return {
      Get: 'storage.objects.get (roles/storage.objectViewer)',
      Put: 'storage.objects.create (roles/storage.objectUser)',
    };
  if (isAzureSignature(url))
    return { Get: 'reading (Storage Blob Data Reader)', Put: 'writing (Storage Blob Data Contributor)' };
  return { Get: 's3:GetObject', Put: 's3:PutObject' };
}

/** The body is a stream, because the socket's demand for chunks is the only sign that an upload makes progress. */
async function upload(send: Send, bytes: Uint8Array): Promise<void> {
  const stall = stallTimer(uploadStallMilliseconds);
  const chunks = (): ReadableStream<Uint8Array> => {
    let offset = 0;
    return new ReadableStream({
      pull(controller) {
        stall.restart();
        if (offset >= bytes.length) return controller.close();
        controller.enqueue(bytes.subarray(offset, offset + uploadChunkBytes));
        offset += uploadChunkBytes;
      },
    });
  };
  try {
    const headers = { 'content-length': String(bytes.length) };
    await send(() => ({ method: 'PUT', headers, body: chunks(), duplex: 'half', signal: stall.signal }));
  } finally {
    stall.close();
  }
}

function withoutSignature({ origin, pathname }: URL): string {
  return origin + pathname;
}

// Transfers blobs by digest. An interrupted download resumes at the same byte, and no bytes are returned before their
// SHA-256 is verified. An upload is verified against the digest in the server's reply.

import { createHash, type Hash } from 'node:crypto';
import { setTimeout as delay, setImmediate as nextTurn } from 'node:timers/promises';
import { type ServiceError, status } from '@grpc/grpc-js';
import type { BlobsClient } from '@thaw/proto/gen/thaw/v1/Blobs.ts';
import type { FetchChunk__Output } from '@thaw/proto/gen/thaw/v1/FetchChunk.ts';
import type { StoreReply__Output } from '@thaw/proto/gen/thaw/v1/StoreReply.ts';
import type { Digest } from '../../data/digest.ts';
import type { ErrorCode } from '../../errors/catalogue.ts';
import { ThawError } from '../../errors/thaw-error.ts';

export const blobChunkBytes = 512 * 1024;

/** Attempts without progress before giving up. */
const idleAttemptsMax = 5;
const retryDelayMilliseconds = 200;
/** Reply timeout. A store that has just started reads the whole blob before it replies. */
const keepMilliseconds = 60_000;

export interface RetryWindow {
  /** Seconds to keep retrying an unreachable peer. Default: 1; use more if the peer may restart. */
  readonly patienceSeconds?: number | undefined;
}

/**
 * Fetches a blob and checks it. Throws BlobNotFound, BlobCorrupt, AccessDenied, or CoordinatorLost when the peer cannot
 * be reached.
 */
export async function fetchBlob(
  client: BlobsClient,
  digest: string,
  { patienceSeconds }: RetryWindow = {},
): Promise<Uint8Array<ArrayBuffer>> {
  const blob: PartialBlob = { bytes: null, received: 0 };
  await retried(`fetching ${digest}`, {
    attempt: () => fetchFrom(client, digest, blob),
    received: () => blob.received,
    patienceSeconds,
  });
  const bytes = blob.bytes ?? new Uint8Array(0);
  const { digest: found } = await digestInSlices(bytes);
  if (found !== digest) {
    throw new ThawError('BlobCorrupt', `fetched ${bytes.length} bytes for ${digest}, but they have digest ${found}`);
  }
  return bytes;
}

/**
 * Stores a blob; an interrupted upload restarts. Throws BlobCorrupt, StorageFailed, AccessDenied, or
 * CoordinatorLost when the peer cannot be reached.
 */
export async function storeBlob(
  client: BlobsClient,
  bytes: Uint8Array,
  { patienceSeconds }: RetryWindow = {},
): Promise<{ readonly digest: Digest; readonly bytes: number }> {
  // Hash while sending, because hashing a large state at once would block this thread.
  const sending = { bytes, hash: createHash('sha256') };
  const reply = await retried(`storing ${bytes.length} bytes`, {
    attempt: () => {
      sending.hash = createHash('sha256');
      return sendAll(client, sending);
    },
    received: () => 0,
    patienceSeconds,
  });
  const digest = digestIn(sending.hash);
  if (reply.digest !== digest) {
    throw new ThawError('BlobCorrupt', `stored ${bytes.length} bytes as ${digest}; the store returned ${reply.digest}`);
  }
  return { digest, bytes: bytes.length };
}

/**
 * Whether the store still has a blob; if so, the blob stays as if it had been stored again. Throws as storeBlob does.
 */
export function keepBlob(client: BlobsClient, digest: string, { patienceSeconds }: RetryWindow = {}): Promise<boolean> {
  return retried(`keeping ${digest}`, {
    attempt: () => requestKeep(client, digest),
    received: () => 0,
    patienceSeconds,
  });
}

function requestKeep(client: BlobsClient, digest: string): Promise<boolean> {
  return new Promise((resolve, reject) => {
    const deadline = new Date(Date.now() + keepMilliseconds);
    client.keep({ digest }, { deadline }, (error, reply) => (error ? reject(error) : resolve(reply?.isThere ?? false)));
  });
}

/** Computes a digest in slices, yielding to the event loop between them. */
async function digestInSlices(bytes: Uint8Array): Promise<{ readonly digest: Digest; readonly bytes: number }> {
  const hash = createHash('sha256');
  for (let offset = 0; offset < bytes.length; offset += blobChunkBytes) {
    hash.update(bytes.subarray(offset, offset + blobChunkBytes));
    await nextTurn();
  }
  return { digest: digestIn(hash), bytes: bytes.length };
}

function digestIn(hash: Hash): Digest {
  return `sha256:${hash.digest('hex')}`;
}

interface Attempts<T> {
  attempt(): Promise<T>;
  /** Bytes received so far, which later attempts do not request again. */
  received(): number;
  readonly patienceSeconds: number | undefined;
}

/** Retries transient failures: idleAttemptsMax times without progress, or for `patienceSeconds` if the peer is down. */
export async function retried<T>(what: string, { attempt, received, patienceSeconds = 1 }: Attempts<T>): Promise<T> {
  const awayAttemptsMax = Math.max(idleAttemptsMax, (patienceSeconds * 1000) / retryDelayMilliseconds);
  let idleAttempts = 0;
  for (;;) {
    const before = received();
    try {
      return await attempt();
    } catch (thrown) {
      idleAttempts = received() > before ? 0 : idleAttempts + 1;
      const attemptsMax = isUnavailable(thrown) ? awayAttemptsMax : idleAttemptsMax;
      if (!isTransient(thrown) || idleAttempts >= attemptsMax) throw asThawError(thrown, what);
      await delay(retryDelayMilliseconds);
    }
  }
}

interface PartialBlob {
  bytes: Uint8Array<ArrayBuffer> | null;
  received: number;
}

async function fetchFrom(client: BlobsClient, digest: string, blob: PartialBlob): Promise<void> {
  const call = client.fetch({ digest, offset: blob.received });
  for await (const chunk of call as AsyncIterable<FetchChunk__Output>) {
    blob.bytes ??= new Uint8Array(chunk.totalBytes);
    const end = blob.received + chunk.data.length;
    if (chunk.offset !== blob.received || end > blob.bytes.length) {
      call.cancel();
      throw new ThawError(
        'ProtocolViolation',
        `${digest}: a chunk of ${chunk.data.length} bytes at ${chunk.offset}; expected ${blob.received} of ${blob.bytes.length}`,
      );
    }
    blob.bytes.set(chunk.data, blob.received);
    blob.received = end;
  }
  if (blob.bytes && blob.received < blob.bytes.length) {
    throw new ThawError('BlobCorrupt', `${digest}: ended after ${blob.received} of ${blob.bytes.length} bytes`);
  }
}

function sendAll(
  client: BlobsClient,
  { bytes, hash }: { readonly bytes: Uint8Array; readonly hash: Hash },
): Promise<StoreReply__Output> {
  return new Promise((resolve, reject) => {
    let settled = false;
    const call = client.store((error, reply) => {
      settled = true;
      if (error) reject(error);
      else if (reply) resolve(reply);
    });
    // The callback gets the cause; without a listener the stream's own error would end the process.
    call.on('error', () => undefined);
    let offset = 0;
    const pump = (): void => {
      while (offset < bytes.length && !settled) {
        const end = Math.min(offset + blobChunkBytes, bytes.length);
        hash.update(bytes.subarray(offset, end));
        const more = call.write({ data: Buffer.from(bytes.buffer, bytes.byteOffset + offset, end - offset) });
        offset = end;
        if (!more) {
          call.once('drain', pump);
          return;
        }
      }
      call.end();
    };
    pump();
  });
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

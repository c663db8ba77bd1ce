// Transfers blobs by digest. An interrupted download resumes at the same byte, and no bytes are returned before their
// SHA-256 is verified. An upload is verified against the digest in the server's reply.

import { createHash, type Hash } from 'node:crypto';
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { BlobsClient } from '@thaw/proto/gen/thaw/v1/Blobs.ts';
import type { KeepReply__Output } from '@thaw/proto/gen/thaw/v1/KeepReply.ts';
import type { StoreReply__Output } from '@thaw/proto/gen/thaw/v1/StoreReply.ts';
import type { Digest } from '../../data/digest.ts';
import { retry } from '../../errors/retry.ts';
import { ThawError } from '../../errors/thaw-error.ts';
import { callRetries, type RetryWindow, replyOf } from './calls.ts';
import { fetchChunks } from './fetch-pieces.ts';

export const blobChunkBytes = 512 * 1024;

/** Reply timeout. A store that has just started reads the whole blob before it replies. */
const keepMilliseconds = 60_000;

/**
 * Fetches a blob and checks it. Throws BlobNotFound, BlobCorrupt, AccessDenied, or CoordinatorLost when the peer cannot
 * be reached.
 */
export async function fetchBlob(
  client: BlobsClient,
  digest: string,
  retryWindow?: RetryWindow,
): Promise<Uint8Array<ArrayBuffer>> {
  const blob: PartialBlob = { bytes: null, received: 0 };
  const policy = callRetries(`fetching ${digest}`, retryWindow, () => blob.received);
  await retry(() => fetchFrom(client, digest, blob), policy);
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
  retryWindow?: RetryWindow,
): Promise<{ readonly digest: Digest; readonly bytes: number }> {
  // Hash while sending, because hashing a large state at once would block this thread.
  const sending = { bytes, hash: createHash('sha256') };
  const attempt = () => {
    sending.hash = createHash('sha256');
    return sendAll(client, sending);
  };
  const reply = await retry(attempt, callRetries(`storing ${bytes.length} bytes`, retryWindow));
  const digest = digestIn(sending.hash);
  if (reply.digest !== digest) {
    throw new ThawError('BlobCorrupt', `stored ${bytes.length} bytes as ${digest}; the store returned ${reply.digest}`);
  }
  return { digest, bytes: bytes.length };
}

/**
 * Whether the store still has a blob; if so, the blob stays as if it had been stored again. Throws as storeBlob does.
 */
export async function keepBlob(client: BlobsClient, digest: string, retryWindow?: RetryWindow): Promise<boolean> {
  const attempt = () =>
    replyOf<KeepReply__Output>((done) =>
      client.keep({ digest }, { deadline: new Date(Date.now() + keepMilliseconds) }, done),
    );
  return (await retry(attempt, callRetries(`keeping ${digest}`, retryWindow))).isThere;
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

interface PartialBlob {
  bytes: Uint8Array<ArrayBuffer> | null;
  received: number;
}

async function fetchFrom(client: BlobsClient, digest: string, blob: PartialBlob): Promise<void> {
  for await (const chunk of fetchChunks(client, { digest, offset: blob.received }, blob.bytes?.length)) {
    blob.bytes ??= new Uint8Array(chunk.totalBytes);
    blob.bytes.set(chunk.data, blob.received);
    blob.received += chunk.data.length;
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

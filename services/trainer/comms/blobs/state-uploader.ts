// Uploads training states and checkpoints to the coordinator's store. Normally the coordinator pulls them from this
// trainer, at full link speed. If it cannot reach the trainer (behind NAT), the trainer pushes them, at 64 KiB per
// round trip.

import { createHash } from 'node:crypto';
import { type ServiceError, status } from '@grpc/grpc-js';
import type { Digest } from '@thaw/common/data/digest.ts';
import { retry } from '@thaw/common/errors/retry.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { blobChunkBytes, storeBlob } from '@thaw/common/wire/client/blob-client.ts';
import { callRetries, replyOf } from '@thaw/common/wire/client/calls.ts';
import type { Chunks } from '@thaw/common/wire/server/send-chunks.ts';
import type { BlobPeer } from '@thaw/proto/gen/thaw/v1/BlobPeer.ts';
import type { BlobsClient } from '@thaw/proto/gen/thaw/v1/Blobs.ts';
import type { StoreReply__Output } from '@thaw/proto/gen/thaw/v1/StoreReply.ts';

export interface StateUploaderOptions {
  readonly coordinator: BlobsClient;
  /** This trainer's address, as others reach it. */
  readonly self: BlobPeer;
  /** How many seconds to wait for an unreachable coordinator. */
  readonly patienceSeconds: () => number | undefined;
  /** Called with the reason when the coordinator cannot fetch from this trainer. */
  readonly unreachable: (reason: string) => void;
}

export interface StateUploader {
  /** Stores bytes at the coordinator. Throws BlobCorrupt, StorageFailed, AccessDenied and CoordinatorLost. */
  store(bytes: Uint8Array): Promise<{ readonly digest: string; readonly bytes: number }>;
  /** The blob offered to the coordinator under this name, or null. */
  offered(name: string): Chunks | null;
}

/** Status codes of a coordinator that cannot pull from this trainer, or whose version does not support pulling. */
const declined: ReadonlySet<status> = new Set([
  status.FAILED_PRECONDITION,
  status.UNIMPLEMENTED,
  status.PERMISSION_DENIED,
]);
/** After a failed pull, how long to push before trying again. */
const pushMilliseconds = 600_000;

interface OfferedBlob {
  readonly chunks: Chunks;
  /** Ends the offer and returns the digest of all its bytes. */
  digest(): Digest;
}

export function stateUploader({
  coordinator,
  self,
  patienceSeconds,
  unreachable,
}: StateUploaderOptions): StateUploader {
  const offers = new Map<string, Chunks>();
  let offersMade = 0;
  let pushUntil = 0;

  const offer = async (bytes: Uint8Array) => {
    offersMade += 1;
    const name = `offer:${offersMade}`;
    const blob = offeredBlob(bytes);
    offers.set(name, blob.chunks);
    const what = `storing ${bytes.length} bytes`;
    const attempt = () => requestPull(coordinator, self, name);
    const pendingPull = retry(attempt, callRetries(what, { patienceSeconds: patienceSeconds() }));
    const reply = await pendingPull.finally(() => offers.delete(name));
    if ('reason' in reply) return reply;
    const digest = blob.digest();
    if (reply.digest === digest) return { digest, bytes: bytes.length };
    throw new ThawError('BlobCorrupt', `${what} as ${digest}; the store returned ${reply.digest}`);
  };

  return {
    offered: (name) => offers.get(name) ?? null,
    async store(bytes) {
      if (performance.now() >= pushUntil) {
        const stored = await offer(bytes);
        if (!('reason' in stored)) return stored;
        pushUntil = performance.now() + pushMilliseconds;
        unreachable(stored.reason);
      }
      return storeBlob(coordinator, bytes, { patienceSeconds: patienceSeconds() });
    },
  };
}

/** Asks the coordinator to fetch from here. Resolves with the reason where it cannot. */
function requestPull(
  coordinator: BlobsClient,
  holder: BlobPeer,
  name: string,
): Promise<StoreReply__Output | { readonly reason: string }> {
  return replyOf<StoreReply__Output>((done) => coordinator.pull({ holder, name }, done)).catch(
    (error: ServiceError) => {
      if (declined.has(error.code)) return { reason: error.details };
      throw error;
    },
  );
}

/**
 * An in-memory blob that the coordinator pulls from this trainer. It is hashed incrementally while being sent, because
 * hashing a large state at once would block the comms thread.
 */
export function offeredBlob(bytes: Uint8Array): OfferedBlob {
  const hash = createHash('sha256');
  let hashed = 0;
  const hashTo = (end: number): void => {
    if (end <= hashed) return;
    hash.update(bytes.subarray(hashed, end));
    hashed = end;
  };
  return {
    chunks: {
      totalBytes: bytes.length,
      async *data(offset) {
        for (let at = offset; at < bytes.length; at += blobChunkBytes) {
          const end = Math.min(at + blobChunkBytes, bytes.length);
          hashTo(end);
          yield Buffer.from(bytes.buffer, bytes.byteOffset + at, end - at);
        }
      },
      sent: () => undefined,
    },
    digest() {
      hashTo(bytes.length);
      return `sha256:${hash.digest('hex')}`;
    },
  };
}

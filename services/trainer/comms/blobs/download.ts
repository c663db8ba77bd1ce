// Downloads one blob into this host's cache. The coordinator picks the source, preferring a trainer that has the blob
// or is downloading it. A trainer that disconnects or sends corrupt data is not asked again, but its verified pieces
// are retained. Interrupted transfers from the coordinator are retried.

import { retry } from '@thaw/common/errors/retry.ts';
import { ThawError, toThawError } from '@thaw/common/errors/thaw-error.ts';
import { isComplete } from '@thaw/common/wire/blob-pieces.ts';
import { callRetries, replyOf } from '@thaw/common/wire/client/calls.ts';
import type { ClientAccess } from '@thaw/common/wire/client/connect.ts';
import { fetchPieces } from '@thaw/common/wire/client/fetch-pieces.ts';
import { withPeer } from '@thaw/common/wire/client/peer-client.ts';
import type { BlobPeer, BlobPeer__Output } from '@thaw/proto/gen/thaw/v1/BlobPeer.ts';
import type { BlobsClient } from '@thaw/proto/gen/thaw/v1/Blobs.ts';
import type { LocateReply__Output } from '@thaw/proto/gen/thaw/v1/LocateReply.ts';
import type { GrowingBlob } from './growing-blob.ts';

export const dropReasons = ['damaged', 'lost'] as const;
export type DropReason = (typeof dropReasons)[number];

export interface DownloadOptions {
  readonly coordinator: BlobsClient;
  /** This trainer's address, as others reach it. */
  readonly self: BlobPeer;
  /** Credentials presented to other trainers. */
  readonly access: ClientAccess;
  /** How many seconds to wait for an unreachable coordinator. */
  readonly patienceSeconds: number | undefined;
  /** Called for each received piece; `peer` is null if the coordinator sent it. */
  readonly received: (bytes: number, peer: BlobPeer__Output | null) => void;
  /** Called when the download gives up on a peer that disconnected (`lost`) or sent corrupt data (`damaged`). */
  readonly dropped: (peer: BlobPeer__Output, reason: DropReason, message: string) => void;
  /** Called with the blob's length once the coordinator has picked a source. */
  readonly located: (totalBytes: number) => void;
}

/** How many trainers may fail before the coordinator itself is asked. */
const failedMax = 8;

/** Downloads a complete blob. Throws BlobNotFound, BlobCorrupt, StorageFailed and CoordinatorLost. */
export async function download(digest: string, blob: GrowingBlob, options: DownloadOptions): Promise<void> {
  const failed: string[] = [];
  const policy = callRetries(`downloading ${digest}`, options, () => blob.bytes);
  await retry(async () => {
    while (!(await attempt(digest, blob, { ...options, failed })));
  }, policy);
  await blob.finish();
}

interface Attempt extends DownloadOptions {
  /** Incarnations of the trainers that have failed; the list grows. */
  readonly failed: string[];
}

/**
 * Fetches the blob from one source. Returns false when a trainer was dropped and another source has to be asked for.
 */
async function attempt(digest: string, blob: GrowingBlob, options: Attempt): Promise<boolean> {
  const { coordinator, access, received, failed } = options;
  const located = await locate(digest, options);
  options.located(located.totalBytes);
  const source = failed.length < failedMax ? located.source : null;
  const { totalBytes, pieceDigests } = located;
  const request = { digest, totalBytes, pieceDigests, offset: blob.bytes };
  const appendPiece = async (piece: Uint8Array): Promise<void> => {
    await blob.append(piece);
    received(piece.length, source);
  };
  if (!source) {
    await fetchPieces(coordinator, request, appendPiece);
    return true;
  }
  try {
    await withPeer(source.address, access, (client) => fetchPieces(client, request, appendPiece));
    return true;
  } catch (thrown) {
    if (thrown instanceof ThawError && thrown.code === 'StorageFailed') throw thrown;
    failed.push(source.incarnation);
    options.dropped(source, thrown instanceof ThawError ? 'damaged' : 'lost', toThawError(thrown).message);
    return false;
  }
}

async function locate(digest: string, { coordinator, self, failed }: Attempt): Promise<LocateReply__Output> {
  const reply = await replyOf<LocateReply__Output>((done) =>
    coordinator.locate({ digest, caller: self, failed }, done),
  );
  if (isComplete(reply.pieceDigests, reply.totalBytes)) return reply;
  const found = `found ${reply.pieceDigests.length} bytes of digests for the ${reply.totalBytes} bytes of ${digest}`;
  throw new ThawError('ProtocolViolation', `${found}; expected 32 for each mebibyte`);
}

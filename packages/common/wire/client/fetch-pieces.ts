// Streams a blob that may be larger than memory, verifying each piece against its digest.

import type { BlobsClient } from '@thaw/proto/gen/thaw/v1/Blobs.ts';
import type { FetchChunk__Output } from '@thaw/proto/gen/thaw/v1/FetchChunk.ts';
import { ThawError } from '../../errors/thaw-error.ts';
import { isPiece, pieceBytes } from '../blob-pieces.ts';

export interface WantedPieces {
  readonly digest: string;
  readonly totalBytes: number;
  readonly pieceDigests: Uint8Array;
  /** Offset of the first piece to fetch. The caller already has the bytes before it. */
  readonly offset: number;
}

/**
 * Fetches a blob and awaits `take` for each piece in order. Throws BlobCorrupt for a corrupt piece or truncated blob,
 * and ProtocolViolation for out-of-order bytes. Errors of the call and of `take` propagate.
 */
export async function fetchPieces(
  client: BlobsClient,
  wanted: WantedPieces,
  take: (piece: Uint8Array) => Promise<void>,
): Promise<void> {
  const { digest, totalBytes, pieceDigests, offset } = wanted;
  const piece = Buffer.allocUnsafe(Math.min(pieceBytes, totalBytes));
  let [at, filled] = [offset, 0];
  for await (const chunk of fetchChunks(client, { digest, offset }, totalBytes)) {
    for (let used = 0; used < chunk.data.length; ) {
      const length = Math.min(pieceBytes, totalBytes - at);
      const part = chunk.data.subarray(used, used + length - filled);
      piece.set(part, filled);
      used += part.length;
      filled += part.length;
      if (filled < length) continue;
      const whole = piece.subarray(0, length);
      if (!isPiece(pieceDigests, at / pieceBytes, whole)) {
        throw new ThawError('BlobCorrupt', `${digest}: the ${length} bytes at ${at} do not match their digest`);
      }
      await take(whole);
      at += length;
      filled = 0;
    }
  }
}

/**
 * Yields a blob's chunks from `offset` on. Its length is `knownBytes`, or else the one in the first chunk. Throws
 * ProtocolViolation for a chunk that does not fit, and BlobCorrupt if the stream ends early.
 */
export async function* fetchChunks(
  client: BlobsClient,
  { digest, offset }: Pick<WantedPieces, 'digest' | 'offset'>,
  knownBytes?: number,
): AsyncGenerator<FetchChunk__Output> {
  const call = client.fetch({ digest, offset });
  let at = offset;
  let totalBytes = knownBytes;
  try {
    for await (const chunk of call as AsyncIterable<FetchChunk__Output>) {
      totalBytes ??= chunk.totalBytes;
      if (chunk.offset !== at || at + chunk.data.length > totalBytes) {
        const found = `a chunk of ${chunk.data.length} bytes at ${chunk.offset}`;
        throw new ThawError('ProtocolViolation', `${digest}: ${found}; expected ${at} of ${totalBytes}`);
      }
      yield chunk;
      at += chunk.data.length;
    }
  } finally {
    call.cancel();
  }
  if (at < (totalBytes ?? 0)) throw new ThawError('BlobCorrupt', `${digest}: ended after ${at} of ${totalBytes} bytes`);
}

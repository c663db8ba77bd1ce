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
  const call = client.fetch({ digest, offset });
  try {
    for await (const chunk of call as AsyncIterable<FetchChunk__Output>) {
      checkOffset(chunk, { digest, at: at + filled, totalBytes });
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
  } finally {
    call.cancel();
  }
  if (at < totalBytes) throw new ThawError('BlobCorrupt', `${digest}: ended after ${at} of ${totalBytes} bytes`);
}

function checkOffset(
  chunk: FetchChunk__Output,
  { digest, at, totalBytes }: { readonly digest: string; readonly at: number; readonly totalBytes: number },
): void {
  const end = chunk.offset + chunk.data.length;
  if (chunk.offset === at && end <= totalBytes) return;
  const found = `a chunk of ${chunk.data.length} bytes at ${chunk.offset}`;
  throw new ThawError('ProtocolViolation', `${digest}: ${found}; expected ${at} of ${totalBytes}`);
}

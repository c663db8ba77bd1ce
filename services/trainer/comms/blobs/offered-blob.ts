// An in-memory blob that the coordinator pulls from this trainer. It is hashed incrementally while being sent, because
// hashing a large state at once would block the comms thread.

import { createHash } from 'node:crypto';
import type { Digest } from '@thaw/common/data/digest.ts';
import { blobChunkBytes } from '@thaw/common/wire/client/blob-client.ts';
import type { Chunks } from '@thaw/common/wire/server/send-chunks.ts';

export interface OfferedBlob {
  readonly chunks: Chunks;
  /** Ends the offer and returns the digest of all its bytes. */
  digest(): Digest;
}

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

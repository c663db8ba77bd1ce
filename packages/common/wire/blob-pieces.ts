// Per-piece digests of blobs. A trainer that relays a blob verifies each piece against the coordinator's digest before
// forwarding it.

import { createHash } from 'node:crypto';

/** Size of a piece. A relaying trainer buffers this much, and lags its source by this much. */
export const pieceBytes = 1024 * 1024;

const digestBytes = 32;

/** The concatenated SHA-256 digests of all pieces. */
export async function pieceDigests(data: AsyncIterable<Uint8Array>): Promise<Buffer> {
  const digests: Buffer[] = [];
  let hash = createHash('sha256');
  let filled = 0;
  for await (const chunk of data) {
    for (let at = 0; at < chunk.length; ) {
      const part = chunk.subarray(at, at + pieceBytes - filled);
      hash.update(part);
      at += part.length;
      filled += part.length;
      if (filled < pieceBytes) continue;
      digests.push(hash.digest());
      hash = createHash('sha256');
      filled = 0;
    }
  }
  if (filled > 0) digests.push(hash.digest());
  return Buffer.concat(digests);
}

/** Whether `piece` matches the digest at `index` in the concatenated `digests`. */
export function isPiece(digests: Uint8Array, index: number, piece: Uint8Array): boolean {
  const expected = digests.subarray(index * digestBytes, (index + 1) * digestBytes);
  return createHash('sha256').update(piece).digest().equals(expected);
}

/** Whether there are as many digests as a blob of that length has pieces. */
export function isComplete(digests: Uint8Array, totalBytes: number): boolean {
  return digests.length === Math.ceil(totalBytes / pieceBytes) * digestBytes;
}

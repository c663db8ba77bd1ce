import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { test } from 'node:test';
import type { BlobsClient } from '@thaw/proto/gen/thaw/v1/Blobs.ts';
import type { ThawError } from '../../errors/thaw-error.ts';
import { pieceBytes, pieceDigests } from '../blob-pieces.ts';
import { fetchPieces } from './fetch-pieces.ts';

const blob = Buffer.alloc(pieceBytes + 5, 'thaw');
const digests = await pieceDigests(Readable.from([blob]));
const chunk = (offset: number, end: number) => ({ offset, data: blob.subarray(offset, end) });

/** The lengths of the pieces that are handed on, and then what went wrong. */
async function taken(offset: number, ...chunks: ReturnType<typeof chunk>[]): Promise<(number | string)[]> {
  const found: (number | string)[] = [];
  const fetch = (request: object) => {
    assert.deepEqual(request, { digest: 'd', offset });
    return Object.assign(Readable.from(chunks), { cancel: () => undefined });
  };
  const wanted = { digest: 'd', totalBytes: blob.length, pieceDigests: digests, offset };
  await fetchPieces({ fetch } as unknown as BlobsClient, wanted, async ({ length }) => void found.push(length)).catch(
    ({ code, message }: ThawError) => found.push(`${code} ${message}`),
  );
  return found;
}

test('a fetched blob is delivered in fixed-size pieces, regardless of how the network chunks it', async () => {
  const chunks = [chunk(0, 7), chunk(7, pieceBytes + 2), chunk(pieceBytes + 2, blob.length)];
  assert.deepEqual(await taken(0, ...chunks), [pieceBytes, 5]);
  assert.deepEqual(await taken(pieceBytes, chunk(pieceBytes, blob.length)), [5]);
});

test('a blob piece that is corrupt, misplaced, too long or too short is not delivered', async () => {
  for (const [offset, text, expected] of [
    [pieceBytes, 'wrong', /^BlobCorrupt d: .*5 bytes at 1048576 .*digest$/],
    [pieceBytes, 'thaw', /^BlobCorrupt d: .*1048580 of 1048581 bytes$/],
    [pieceBytes, 'thawth', /^ProtocolViolation d: .*6 bytes at 1048576;.* 1048576 of 1048581$/],
    [0, 'thawt', /^ProtocolViolation d: .*5 bytes at 0;.* 1048576 of 1048581$/],
  ] as const) {
    assert.match((await taken(pieceBytes, { offset, data: Buffer.from(text) })).join('\n'), expected);
  }
});

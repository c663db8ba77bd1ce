import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { test } from 'node:test';
import { offeredBlob } from './state-uploader.ts';

const bytes = Buffer.alloc(3_000_001, 'thaw');
const expected = `sha256:${createHash('sha256').update(bytes).digest('hex')}`;

async function taken(offered: ReturnType<typeof offeredBlob>, offset: number): Promise<Buffer> {
  const parts: Uint8Array[] = [];
  for await (const part of offered.chunks.data(offset)) parts.push(part);
  return Buffer.concat(parts);
}

test('a served blob has the correct digest even after partial or repeated reads', async () => {
  assert.equal(offeredBlob(bytes).digest(), expected);
  const offered = offeredBlob(bytes);
  assert.ok((await taken(offered, 0)).equals(bytes));
  assert.ok((await taken(offered, 1_000_000)).equals(bytes.subarray(1_000_000)));
  assert.equal(offered.digest(), expected);
  const late = offeredBlob(bytes);
  await taken(late, 2_000_000);
  assert.equal(late.digest(), expected);
});

test('a blob backed by a view of a larger buffer serves only the bytes of that view', async () => {
  const offered = offeredBlob(new TextEncoder().encode('..state..').subarray(2, 7));
  assert.deepEqual([offered.chunks.totalBytes, `${await taken(offered, 1)}`], [5, 'tate']);
});

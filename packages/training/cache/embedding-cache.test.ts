import assert from 'node:assert/strict';
import { it } from 'node:test';
import { plainSampleKey } from '@thaw/common/features/pack.ts';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { embeddingCache } from './embedding-cache.ts';

const level = { key: 'a'.repeat(64), name: 'pooled', rowBytes: 8 };
const [one, other, third] = ['1', '2', '3'].map((content) => plainSampleKey(content)) as [string, string, string];

it("another process's cached embeddings are trusted only after recomputing one of them gives an exact match", async (context) => {
  const folder = await temporaryFolder(context);
  await (await embeddingCache(folder, level)).keep(
    new Map([[one, Float32Array.of(1, 2)]]).set(other, Float32Array.of(3, 4)),
  );

  const alike = await embeddingCache(folder, level);
  // Matching its own embeddings does not count as verification.
  for (let time = 0; time < 2; time++) await alike.keep(new Map([[third, Float32Array.of(5, 6)]]));
  assert.deepEqual([alike.has(other), alike.has(third), alike.has(null)], [false, true, false]);
  await alike.keep(new Map([[one, Float32Array.of(1, 2)]]));
  assert.deepEqual([alike.has(other), await alike.read(other)], [true, Float32Array.of(3, 4)]);
  assert.equal(await alike.read(plainSampleKey('4')), undefined);

  const unlike = await embeddingCache(folder, level);
  await unlike.keep(new Map([[one, Float32Array.of(1, 2.0001)]]));
  await unlike.keep(new Map([[third, Float32Array.of(5, 6)]]));
  assert.equal(unlike.has(other), false);
});

import assert from 'node:assert/strict';
import { readdir, stat, utimes, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { digestOf } from '../data/digest.ts';
import { DigestCache } from '../data/digest-cache.ts';
import { cachedDigestOf } from '../data/digest-of-file.ts';
import { viewBytes } from '../data/view-bytes.ts';
import { largeTensor } from './large-tensor.ts';
import { writeSafetensors } from './safetensors.ts';
import { openSafetensors } from './safetensors-file.ts';
import type { Weights } from './tensor.ts';
import { memoizeByWeights, tensorDigest, weightDigestCache, weightsCacheKey } from './weight-digests.ts';

const length = 2 ** 21;
const bytesOf = (value: number): Uint8Array =>
  writeSafetensors(new Map([['large', { shape: [length], data: new Float32Array(length).fill(value) }]]));

/** Overwrites the file with different bytes of the same length, and restores its mtime. */
async function changeUnseen(file: string, bytes: Uint8Array): Promise<void> {
  const { atime, mtime } = await stat(file);
  await writeFile(file, bytes);
  await utimes(file, atime, mtime);
}

test('a hash computed from model weights is cached until the weights change', async (context) => {
  const cacheDirectory = await temporaryFolder(context);
  const file = path.join(cacheDirectory, 'model.safetensors');
  await writeFile(file, bytesOf(1));
  await utimes(file, 1000, 1000);
  let made = 0;
  const find = (query: string, bias = 0): string => {
    const weights: Weights = new Map([
      ...openSafetensors(file, file),
      ['bias', { shape: [1], data: Float32Array.of(bias) }],
    ]);
    return memoizeByWeights({ findings: weightDigestCache({ cacheDirectory }), weights, query }, () =>
      digestOf(`${++made}`),
    );
  };
  assert.deepEqual([find('a'), find('a'), find('b'), find('a', 1)], ['1', '1', '2', '3'].map(digestOf));
  await changeUnseen(file, bytesOf(2));
  assert.deepEqual([find('a'), find('a')], ['4', '4'].map(digestOf));
});

test('a read-only command writes no weight hashes to the cache', async (context) => {
  const cacheDirectory = await temporaryFolder(context);
  weightDigestCache({ cacheDirectory, keepsDigests: false })?.once({}, () => digestOf('found'));
  assert.deepEqual(await readdir(cacheDirectory), []);
});

test("a large file's digest is recomputed only after the file changes", async (context) => {
  const cacheDirectory = await temporaryFolder(context);
  const file = path.join(cacheDirectory, 'blob');
  await writeFile(file, bytesOf(1));
  await utimes(file, 1000, 1000);
  const keep = context.mock.method(DigestCache.prototype, 'keep');
  const digest = () => cachedDigestOf(file, weightDigestCache({ cacheDirectory }));
  assert.deepEqual(
    [await digest(), await digest(), keep.mock.callCount()],
    [digestOf(bytesOf(1)), digestOf(bytesOf(1)), 1],
  );
  await changeUnseen(file, bytesOf(2));
  assert.equal(await digest(), digestOf(bytesOf(2)));
});

test("a tensor's hash is cached only if the tensor was loaded from a file", async (context) => {
  const findings = weightDigestCache({ cacheDirectory: await temporaryFolder(context), keepsDigests: false });
  const found = (value: number, origin?: string): string =>
    `sha256:${tensorDigest(
      largeTensor([1], { type: 'F32', origin }, () => Float32Array.of(value)),
      findings,
    )}`;
  assert.deepEqual(
    [found(1, 'a'), found(2, 'a'), found(3, 'b'), found(4), found(5)],
    [1, 1, 3, 4, 5].map((value) => digestOf(viewBytes(Float32Array.of(value)))),
  );
});

test('the cache key for model weights is computed without reading the tensor values', () => {
  const unread = largeTensor([2, 3], { type: 'F32', origin: 'a file' }, () => assert.fail('it was read'));
  assert.deepEqual(weightsCacheKey(new Map([['kernel', unread]])), [['kernel', [2, 3], 'a file']]);
  assert.equal(weightsCacheKey(new Map([['bias', { shape: [1], data: Float32Array.of(1) }]])), null);
});

test('tensor hashing works without a cache folder', () => {
  const data = Float32Array.of(1);
  const tensor = largeTensor([1], { type: 'F32', origin: 'a file' }, () => data);
  assert.equal(`sha256:${tensorDigest(tensor)}`, digestOf(viewBytes(data)));
  const question = { findings: weightDigestCache({}), weights: new Map([['kernel', tensor]]), query: 'a' };
  assert.equal(
    memoizeByWeights(question, () => 'computed'),
    'computed',
  );
});

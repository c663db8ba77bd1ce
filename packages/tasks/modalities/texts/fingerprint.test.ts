import assert from 'node:assert/strict';
import { test } from 'node:test';
import { hashedWords, textFingerprints } from './fingerprint.ts';

const rowOf = (tokens: readonly number[]): Uint8Array => new Uint8Array(Int32Array.from(tokens).buffer);
const some = (seed: number): number[] => Array.from({ length: 120 }, (_, i) => ((i + 1) * seed) % 4093);

async function likeness(one: readonly number[], other: readonly number[]): Promise<number | null> {
  const [a, b] = [await textFingerprints.of(rowOf(one)), await textFingerprints.of(rowOf(other))];
  assert.ok(a && b);
  return textFingerprints.likeness(a, b);
}

test('a text is still a near-duplicate after one token is changed or the first few are removed', async () => {
  const row = some(577);
  assert.equal(await likeness(row, row), 1);
  assert.ok(((await likeness(row, row.with(60, 1))) ?? 0) > 0.8);
  assert.ok(((await likeness(row, [...row.slice(6), 1, 2, 3, 4, 5, 6])) ?? 0) > 0.7);
  assert.equal(await likeness(row, some(811)), null);
});

test('short phrases are excluded from near-duplicate detection', async () => {
  assert.equal(await textFingerprints.of(rowOf([1, 2, 3, 4, 5, 6, 7, -1, -1])), null);
});

test('a text of fewer than 20 tokens gets no near-duplicate fingerprint', async () => {
  const counted = (length: number): number[] => Array.from({ length }, (_, token) => token);
  assert.equal((await textFingerprints.of(rowOf(counted(20))))?.length, 16);
  assert.equal(await textFingerprints.of(rowOf([...counted(19), -1, -1, -1])), null);
});

test('the fingerprint of a long text consists of its 64 smallest shingle hashes', async () => {
  const hashesOf = async (tokens: readonly number[]) => [...((await textFingerprints.of(rowOf(tokens))) ?? [])];
  const row = some(577);
  // The two parts cover all shingles, and each is short enough to keep all of its hashes.
  const all = [...(await hashesOf(row.slice(0, 64))), ...(await hashesOf(row.slice(60)))];
  assert.deepEqual(await hashesOf(row), all.sort((a, b) => a - b).slice(0, 64));
});

test('two texts are near-duplicates if they share seven of their ten smallest shingle hashes', () => {
  const one = Uint32Array.of(1, 2, 3, 4, 5, 6, 7, 8, 9, 10);
  assert.equal(textFingerprints.likeness(one, Uint32Array.of(1, 3, 4, 6, 7, 9, 10, 11, 12, 13, 14)), 0.7);
  assert.equal(textFingerprints.likeness(one, Uint32Array.of(1, 3, 4, 6, 7, 9, 11, 12, 13, 14, 15)), null);
});

test('near-duplicate detection without a tokenizer splits a text into words at any whitespace', () => {
  const tokens = [...new Int32Array(hashedWords('to be,\n or  to be').buffer)];
  assert.deepEqual(
    tokens.map((token) => tokens.indexOf(token)),
    [0, 1, 2, 3, 0, 1],
  );
  assert.ok(tokens.every((token) => token >= 0));
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { keyedStream, permutation, philox } from './stream.ts';

test('philox4x32-10 matches the Random123 known-answer test vector', () => {
  const zero = philox(0, 0);
  assert.deepEqual(
    [zero.uint32(), zero.uint32(), zero.uint32(), zero.uint32()],
    [0x6627e8d5, 0xe169c58d, 0xbc57ac4c, 0x9b00dbd8],
  );
});

test('a random stream changes if its seed, its purpose or any other identifier changes', () => {
  const first = (...parts: (string | number)[]) => keyedStream(7, 'order', ...parts).uint32();
  const values = [first(0, 'a'), first(1, 'a'), first(0, 'b'), first('0a'), keyedStream(8, 'order', 0, 'a').uint32()];
  values.push(keyedStream(7, 'split', 0, 'a').uint32());
  assert.equal(new Set(values).size, values.length);
  assert.equal(first(0, 'a'), first(0, 'a'));
});

test('a permutation contains every index once', () => {
  for (const count of [0, 1, 2, 100]) {
    const order = permutation(keyedStream(1, 'order', count), count);
    assert.deepEqual(
      [...order].sort((a, b) => a - b),
      [...Array(count).keys()],
    );
  }
});

test('random numbers are uniform over their range, and exclude the upper bound', () => {
  const stream = keyedStream(1, 'order', 'spread');
  const shares = Array.from({ length: 3000 }, () => stream.uniform());
  assert.ok(shares.every((share) => share >= 0 && share < 1));
  assert.ok(Math.abs(shares.reduce((sum, share) => sum + share, 0) / 3000 - 0.5) < 0.02);
  const drawn = Array.from({ length: 3000 }, () => stream.below(3));
  for (const value of [0, 1, 2]) {
    assert.ok(Math.abs(drawn.filter((one) => one === value).length - 1000) < 120);
  }
  assert.deepEqual([Math.max(...drawn), stream.below(1)], [2, 0]);
});

test('random integers have no modulo bias for a bound that does not divide 2^32', () => {
  const stream = keyedStream(1, 'order', 'large');
  const low = Array.from({ length: 900 }, () => stream.below(3 * 2 ** 30)).filter((one) => one < 2 ** 30);
  assert.ok(Math.abs(low.length - 300) < 50, `${low.length} of 900 lie in the first third`);
});

test('every permutation of three elements can be sampled', () => {
  const stream = keyedStream(1, 'order', 'three');
  assert.equal(new Set(Array.from({ length: 100 }, () => permutation(stream, 3).join())).size, 6);
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { areFinite, updateBlock } from './update-kernels.ts';

test('the check for NaN and infinity finds a bad value at any index, and ignores unused buffer space', () => {
  const block = updateBlock();
  const places = Array.from({ length: 12 }, (_, place) => place);
  for (const bad of [Number.NaN, Number.NEGATIVE_INFINITY]) {
    const found = places.filter((place) => {
      block.value.fill(-3e38, 0, places.length)[place] = bad;
      return !areFinite(block, block.value, 9);
    });
    assert.deepEqual(found, places.slice(0, 9));
  }
});

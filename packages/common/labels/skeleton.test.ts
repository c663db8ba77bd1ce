import assert from 'node:assert/strict';
import { test } from 'node:test';
import { skeletonSchema } from './skeleton.ts';

test('a skeleton has 1 to 256 keypoints, 0-based indices and positive sigmas', () => {
  const largest = { names: Array(256).fill('a'), mirrored: [0, 255], sigmas: [0.01], links: [[255, 0]] };
  assert.deepEqual(skeletonSchema.parse(largest), largest);
  for (const wrong of [
    { names: [] },
    { names: Array(257).fill('a') },
    { mirrored: [-1] },
    { mirrored: [0.5] },
    { sigmas: [0] },
    { links: [[0, 256]] },
    { links: [[0]] },
  ]) {
    assert.ok(!skeletonSchema.safeParse({ ...largest, ...wrong }).success, JSON.stringify(wrong));
  }
});

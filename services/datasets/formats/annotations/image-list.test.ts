import assert from 'node:assert/strict';
import { test } from 'node:test';
import { groupOf } from './image-list.ts';

test('augmented copies from Roboflow are grouped by their original image', () => {
  assert.deepEqual(['a/cat_jpg.rf.0a1b.jpg', 'a/cat.jpg'].map(groupOf), ['cat_jpg', undefined]);
});

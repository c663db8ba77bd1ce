import assert from 'node:assert/strict';
import { test } from 'node:test';
import { groupOf } from './image-list.ts';

test('an augmented Roboflow image is traced to its original image by its file name', () => {
  assert.deepEqual(['a/cat_jpg.rf.0a1b.jpg', 'a/cat.jpg'].map(groupOf), ['cat_jpg', undefined]);
});

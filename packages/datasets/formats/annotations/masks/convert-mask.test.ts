import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ClassIndices } from '../classes/class-indices.ts';
import type { ListedMask } from '../listed-image.ts';
import { classIndexMask, connectedComponents } from './convert-mask.ts';

test('a mask is converted to one bounding box per 8-connected region, in image coordinates', () => {
  const mask: ListedMask = {
    kind: 'mask',
    width: 4,
    height: 2,
    size: { width: 4, height: 2 },
    values: Uint8Array.of(1, 0, 0, 1, 0, 1, 0, 2),
    names: ['background', 'cat', null],
  };
  assert.deepEqual(connectedComponents(mask, { width: 8, height: 2 }), [
    { name: 'cat', edges: [0, 0, 4, 2] },
    { name: 'cat', edges: [6, 0, 8, 1] },
  ]);
  const below = { ...mask, values: Uint8Array.of(0, 0, 0, 0, 0, 1, 1, 0) };
  assert.deepEqual(connectedComponents(below, { width: 8, height: 6 }), [{ name: 'cat', edges: [2, 3, 6, 6] }]);
  const classes = new ClassIndices();
  classes.of('dog');
  const { classes: numbers } = classIndexMask(mask, classes);
  // Classes are indexed in order of occurrence, and unlabeled pixels have the highest index.
  assert.deepEqual([...numbers], [1, 2, 2, 1, 2, 1, 2, 255]);
});

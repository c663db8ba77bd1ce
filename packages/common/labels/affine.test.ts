import assert from 'node:assert/strict';
import { test } from 'node:test';
import { assertNear } from '../testing/assert-near.ts';
import { composeAffine, inverse, transformPoint } from './affine.ts';

const one = { xx: 2, xy: 3, yx: 5, yy: 7, left: 11, top: 13 };
const next = { xx: -4, xy: 6, yx: 9, yy: 8, left: 17, top: -19 };

test('a transform multiplies a point by its matrix and adds the offset', () => {
  assert.deepEqual(transformPoint(one, 100, 10), [241, 583]);
});

test('affine transforms compose in order, and the inverse undoes a transform', () => {
  assert.deepEqual(transformPoint(composeAffine(one, next), 100, 10), transformPoint(next, 241, 583));
  assertNear(transformPoint(inverse(next), ...transformPoint(next, 100, 10)), [100, 10]);
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { newTally } from '../../evaluation/totals.ts';
import { assertNear } from '../../testing/assert-near.ts';
import { averagePrecisions, boxFigures, countBoxes, foundByScore, foundIn, objectsOf } from './average-precision.ts';

type Found = readonly [score: number, right: number, ignored: number];

/** The counts of boxes of the second class. The bits of `right` and `ignored` stand for overlaps. */
function countsOf(objects: number, ...found: readonly Found[]) {
  const part = newTally();
  countBoxes(part, 1, { found: found.map(([score, right, ignored]) => ({ score, right, ignored })), objects });
  return part.totals().counts;
}

/** The average precision at the first two overlaps. */
const precisionsOf = (...counted: Parameters<typeof countsOf>) =>
  averagePrecisions(countsOf(...counted), 2)[1]?.slice(0, 2) ?? [];

test('of boxes with the same score the wrong one comes first, at each overlap', () => {
  assertNear(precisionsOf(1, [0.5, 0b01, 0], [0.5, 0b10, 0]), [0.5, 0.5]);
});

test('a box is passed over at the overlaps at which it is ignored, and wrong at the others', () => {
  assertNear(precisionsOf(1, [0.9, 0, 0b01], [0.5, 0b11, 0]), [1, 0.5]);
});

test('a recall has the best precision of any higher one, and none where it is never reached', () => {
  // Two of four objects are found behind one wrong box, at the second overlap only one.
  assertNear(precisionsOf(4, [0.9, 0, 0], [0.5, 0b11, 0], [0.4, 0b01, 0]), [(51 * 2) / 3 / 101, 26 / 2 / 101]);
  assertNear(precisionsOf(2, [0.5, 0b01, 0], [0.5, 0b01, 0]), [1, 0]);
});

test('a class without objects has no precision, and is no part of the mean', () => {
  const counts = countsOf(4);
  assert.deepEqual(
    averagePrecisions(counts, 3).map((one) => one?.length),
    [undefined, 10, undefined],
  );
  assert.deepEqual(objectsOf({ counts }, 3), [0, 4, 0]);
  assert.deepEqual(boxFigures([[1, 0.5], null, [0.5, 0]]), { map: 0.5, map50: 0.75 });
});

test('boxes are counted without objects and without those that are ignored at every overlap', () => {
  const counts = countsOf(7, [0.5, 0b10, 0], [0.5, 0b10, 0], [0.6, 0b01, 0], [0.7, 0, 0b10], [0.8, 0, 2 ** 10 - 1]);
  assert.equal(foundIn(counts), 4);
  assert.deepEqual([...foundByScore(counts, 0, 1)], [[1, { all: 3, right: 2 }]]);
});

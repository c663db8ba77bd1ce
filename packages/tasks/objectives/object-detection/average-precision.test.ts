import assert from 'node:assert/strict';
import { test } from 'node:test';
import { assertNear } from '@thaw/common/testing/assert-near.ts';
import { newTally } from '../../evaluation/totals.ts';
import { averagePrecisions, boxMetrics, countBoxes, detectionCount, objectsOf } from './average-precision.ts';

type Found = readonly [score: number, right: number, ignored: number];

/** Counts detections of the second class. `right` and `ignored` are bit masks over IoU thresholds. */
function countsOf(objects: number, ...found: readonly Found[]) {
  const part = newTally();
  countBoxes(part, 1, { found: found.map(([score, right, ignored]) => ({ score, right, ignored })), objects });
  return part.totals().counts;
}

/** Returns the AP at the first two IoU thresholds. */
const precisionsOf = (...counted: Parameters<typeof countsOf>) =>
  averagePrecisions(countsOf(...counted), 2)[1]?.slice(0, 2) ?? [];

test('average precision ranks false positives before true positives of equal score', () => {
  assertNear(precisionsOf(1, [0.5, 0b01, 0], [0.5, 0b10, 0]), [0.5, 0.5]);
});

test('average precision decides separately at each IoU threshold whether to ignore a detection', () => {
  assertNear(precisionsOf(1, [0.9, 0, 0b01], [0.5, 0b11, 0]), [1, 0.5]);
});

test('precision is interpolated from higher recalls, and is zero at unreached recalls', () => {
  // Two of four objects are detected after one false positive; at the second threshold, only one.
  assertNear(precisionsOf(4, [0.9, 0, 0], [0.5, 0b11, 0], [0.4, 0b01, 0]), [(51 * 2) / 3 / 101, 26 / 2 / 101]);
  assertNear(precisionsOf(2, [0.5, 0b01, 0], [0.5, 0b01, 0]), [1, 0]);
});

test('a class without objects has no average precision, and is excluded from mAP', () => {
  const counts = countsOf(4);
  assert.deepEqual(
    averagePrecisions(counts, 3).map((one) => one?.length),
    [undefined, 10, undefined],
  );
  assert.deepEqual(objectsOf({ counts }, 3), [0, 4, 0]);
  assert.deepEqual(boxMetrics([[1, 0.5], null, [0.5, 0]]), { map: 0.5, map50: 0.75 });
});

test('the detection count omits a detection that the evaluation ignores at every IoU threshold', () => {
  const counts = countsOf(7, [0.5, 0b10, 0], [0.5, 0b10, 0], [0.6, 0b01, 0], [0.7, 0, 0b10], [0.8, 0, 2 ** 10 - 1]);
  assert.equal(detectionCount(counts), 4);
});

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { LabeledBox } from '@thaw/common/labels/label.ts';
import { decodeQueries } from './queries.ts';
import { writeSetTargets } from './set-loss.ts';

/** One class and two queries, on the left and right halves of the image. */
const halves = Float32Array.of(0, 0, 0.25, 0.5, 0.5, 1, 0, 0, 0.75, 0.5, 0.5, 1);
const strip = (left: number, right: number): LabeledBox => ({ label: 0, edges: [left, 0, right, 4], isIgnored: false });

function targetsOf(boxes: readonly LabeledBox[], output = halves): number[][] {
  const target = new Float32Array(14);
  const label = { kind: 'boxes', width: 8, height: 4, boxes } as const;
  writeSetTargets([{ label, output, target }], 2, { kind: 'setPrediction', l1: 5, giou: 2, noObject: 1 / 3 });
  return [[...target.subarray(0, 7)], [...target.subarray(7)]];
}

describe('DETR target assignment', () => {
  it('assigns an object to the nearest query, and "no object" to the other queries', () => {
    assert.deepEqual(targetsOf([strip(4, 8)]), [
      [0, 0.25, 0, 0, 0, 0, 0],
      [0.75, 0, 0.75, 0.5, 0.5, 1, 1],
    ]);
    assert.deepEqual(targetsOf([])[1], [0, 0.5, 0, 0, 0, 0, 0]);
  });

  it('excludes queries inside a COCO crowd region from the loss', () => {
    assert.deepEqual(targetsOf([{ ...strip(0, 8), isIgnored: true }]).flat(), Array(14).fill(0));
  });

  it('leaves the worst-fitting objects unassigned if there are more objects than queries', () => {
    assert.deepEqual(
      targetsOf([strip(3, 5), strip(4, 8), strip(0, 4)]).map((row) => row[2]),
      [0.25, 0.75],
    );
  });

  it('produces finite targets even for zero-size boxes or NaN model outputs', () => {
    for (const value of [0, Number.NaN])
      assert.ok(
        targetsOf([strip(0, 0), strip(1, 2)], new Float32Array(12).fill(value))
          .flat()
          .every(Number.isFinite),
      );
  });
});

it('a DETR object query is decoded to its top class other than "no object", with a clipped box', () => {
  const output = Float32Array.of(-99, 0, 0, 0, 0.5, 0.5, 0.5);
  assert.deepEqual(decodeQueries(output, 1), [{ label: 1, score: 0.5, box: [0, 0.25, 0.25, 0.5] }]);
});

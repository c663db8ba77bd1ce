import assert from 'node:assert/strict';
import { test } from 'node:test';
import { outlineWithin } from '../data/outline.ts';
import { movedBoxes } from './moved-labels.ts';
import { unmovedPlaces } from './placement.ts';

const skeleton = { names: ['nose', 'left', 'right'], mirrored: [0, 2, 1], sigmas: [1, 1, 1], links: [] };
const box = { label: 0, isIgnored: false, edges: [1, 1, 5, 4] } as const;
const posed = {
  ...box,
  pose: {
    area: 6,
    points: [
      [3, 1, 1],
      [5, 2, 1],
      [0, 0, 0],
    ],
  },
} as const;
const movedPose = (map: object, width = 10) =>
  movedBoxes([posed], { width, height: 10, map: { ...unmovedPlaces, ...map } }, skeleton).boxes[0]?.pose;

test('a mirror image swaps the points of a pair, and two mirrors, which are a turn, do not', () => {
  assert.deepEqual(movedPose({ xx: -1, left: 10 })?.points, [
    [7, 1, 1],
    [10, 0, 0],
    [5, 2, 1],
  ]);
  assert.deepEqual(movedPose({ xx: -1, left: 10, yy: -1, top: 10 })?.points, [
    [7, 9, 1],
    [5, 8, 1],
    [10, 10, 0],
  ]);
});

test('a point that leaves the row is unlabelled, and the area grows with the picture', () => {
  assert.deepEqual(movedPose({ xx: 2, yy: 2 }, 8), {
    area: 24,
    points: [
      [6, 2, 1],
      [10, 4, 0],
      [0, 0, 0],
    ],
  });
});

test('an outline is mirrored and stretched with its box', () => {
  const outline = outlineWithin(box.edges, 6, (x, y) => x === 1 || y === 3);
  const placement = { width: 10, height: 12, map: { ...unmovedPlaces, xx: -1, left: 10, yy: 2 } };
  const [moved] = movedBoxes([{ ...box, outline }], placement).boxes;
  assert.deepEqual(moved?.edges, [5, 2, 9, 8]);
  assert.deepEqual(
    moved?.outline,
    outlineWithin([5, 2, 9, 8], 12, (x, y) => x === 8 || y >= 6),
  );
});

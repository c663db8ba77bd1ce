import assert from 'node:assert/strict';
import { test } from 'node:test';
import { identityAffine } from './affine.ts';
import { maskWithinBox } from './instance-mask.ts';
import { boxToOriginal, transformBoxes, transformMask } from './transform-annotations.ts';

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
  transformBoxes([posed], { width, height: 10, map: { ...identityAffine, ...map } }, skeleton).boxes[0]?.pose;

test('a horizontal flip swaps left and right keypoints, but flipping both axes does not', () => {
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

test('a keypoint that scaling moves outside the model input becomes unlabeled', () => {
  assert.deepEqual(movedPose({ xx: 2, yy: 2 }, 8), {
    area: 24,
    points: [
      [6, 2, 1],
      [10, 4, 0],
      [0, 0, 0],
    ],
  });
});

test('an instance mask is flipped and scaled with its box', () => {
  const instanceMask = maskWithinBox(box.edges, 6, (x, y) => x === 1 || y === 3);
  const placement = { width: 10, height: 12, map: { ...identityAffine, xx: -1, left: 10, yy: 2 } };
  const [moved] = transformBoxes([{ ...box, instanceMask }], placement).boxes;
  assert.deepEqual(moved?.edges, [5, 2, 9, 8]);
  assert.deepEqual(
    moved?.instanceMask,
    maskWithinBox([5, 2, 9, 8], 12, (x, y) => x === 8 || y >= 6),
  );
});

const row = { width: 10, height: 8, map: identityAffine };

test('a box is clipped to the input, and dropped if less than a quarter remains', () => {
  const cases = [
    [[9, 2, 13, 5], [9, 2, 10, 5]],
    [[2, 7, 5, 11], [2, 7, 5, 8]],
    [[-2, -3, 2, 3], [0, 0, 2, 3]],
    [[9.5, 2, 13.5, 5], undefined],
    [[2, 7.5, 5, 11.5], undefined],
    [[12, 12, 14, 14], undefined],
    [[3, 3, 3, 6], undefined],
  ] as const; // biome-ignore format: a table
  for (const [edges, kept] of cases) {
    assert.deepEqual(transformBoxes([{ ...box, edges }], row).boxes[0]?.edges, kept, `${edges}`);
  }
});

test('a keypoint exactly on the image border stays labeled, but a keypoint outside the image does not', () => {
  const places = [[0, 0], [10, 8], [-0.5, 4], [4, -0.5], [10.5, 4], [4, 8.5]] as const; // biome-ignore format: a table
  const pose = { area: 1, points: places.map(([x, y]) => [x, y, 2] as const) };
  const points = transformBoxes([{ ...box, pose }], row).boxes[0]?.pose?.points;
  assert.deepEqual(
    points?.map(([, , sureness]) => sureness),
    [2, 2, 0, 0, 0, 0],
  );
});

test('a diagonal flip swaps left and right keypoints, but a 90-degree rotation does not', () => {
  assert.deepEqual(movedPose({ xx: 0, xy: 1, yx: 1, yy: 0 })?.points[2], [2, 5, 1]);
  assert.deepEqual(movedPose({ xx: 0, xy: -1, yx: 1, yy: 0, left: 10 })?.points[1], [8, 5, 1]);
});

test('a flip does not swap keypoints if no skeleton defines left/right pairs', () => {
  const [moved] = transformBoxes([posed], { ...row, map: { ...identityAffine, xx: -1, left: 10 } }).boxes;
  assert.deepEqual(moved?.pose?.points[1], [5, 2, 1]);
});

test('an instance mask is rotated and scaled together with its box', () => {
  const instanceMask = maskWithinBox(box.edges, 6, (x, y) => x === 1 || y === 3);
  const placement = { width: 12, height: 14, map: { xx: 0, xy: -2, yx: 2, yy: 0, left: 12, top: 1 } };
  const edges = [4, 3, 10, 11] as const;
  assert.deepEqual(transformBoxes([{ ...box, instanceMask }], placement).boxes, [
    { ...box, edges, instanceMask: maskWithinBox(edges, 14, (x, y) => x < 6 || y < 5) },
  ]);
  assert.deepEqual(boxToOriginal(edges, placement), box.edges);
});

test('shifting a segmentation mask pads the uncovered area with the fill value', () => {
  const mask = { kind: 'mask', width: 3, height: 2, classes: Uint8Array.of(1, 2, 3, 4, 5, 6) } as const;
  const { classes } = transformMask(mask, { width: 5, height: 4, map: { ...identityAffine, left: 1, top: 1 } }, 9);
  assert.deepEqual(classes.join('').match(/.{5}/g), ['99999', '91239', '94569', '99999']);
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isWithin, rotatedBoxBounds, scaled, withBounds } from './object-bounds.ts';

const size = { width: 100, height: 50 };

test('an object without a valid bounding box gets one computed from its segmentation', () => {
  const edgesOf = (object: object) => withBounds({ name: 'a', ...object }).edges;
  const polygons = [
    [10, 5, 20, 5, 20, 40],
    [0, 30, 4, 30, 4, 33],
  ];
  assert.deepEqual(edgesOf({ edges: [1, 2, 3, 4], polygons }), [1, 2, 3, 4]);
  assert.deepEqual(edgesOf({ edges: [1, 2, 1, 4], polygons }), [0, 5, 20, 40]);
  // Columns of three: two pixels at the end of the first one, and the first of the second.
  assert.deepEqual(edgesOf({ runs: { width: 3, height: 3, counts: [1, 3, 5] } }), [0, 0, 2, 3]);
  assert.deepEqual(edgesOf({ runs: { width: 3, height: 3, counts: [4, 1, 4] } }), [1, 1, 2, 2]);
  assert.deepEqual(edgesOf({ runs: { width: 3, height: 3, counts: [1, 0, 3, 1, 4] } }), [1, 1, 2, 2]);
  assert.deepEqual(
    [edgesOf({ runs: { width: 3, height: 3, counts: [9] } }), edgesOf({})],
    [
      [0, 0, 0, 0],
      [0, 0, 0, 0],
    ],
  );
  const object = withBounds({ name: 'a', edges: [1, 2, 3, 4], polygons: [[1, 2, 3, 4, 5, 6]] });
  const twice = scaled(object, size, { width: 200, height: 25 });
  assert.deepEqual([twice.edges, twice.polygons], [[2, 1, 6, 2], [[2, 1, 6, 2, 10, 3]]]);
});

test('a box counts as inside the image if it protrudes by at most one pixel plus 1% of the image size', () => {
  const within = (...edges: readonly [number, number, number, number]) => isWithin({ edges }, size);
  assert.deepEqual([within(-2, -1.5, 102, 51.5), within(-2.1, 0, 9, 9), within(0, 0, 9, 51.6)], [true, false, false]);
  assert.deepEqual([within(0, -1.6, 9, 9), within(0, 0, 102.1, 9)], [false, false]);
});

test('an object without a box gets the bounding box of its labeled keypoints', () => {
  const object = withBounds({
    name: 'a',
    edges: [0, 0, 0, 0],
    area: 6,
    points: [
      [4, 8, 1],
      [0, 0, 0],
      [10, 2, 1],
    ],
  });
  assert.deepEqual(object.edges, [4, 2, 10, 8]);
  const { points, area } = scaled(object, size, { width: 300, height: 25 });
  assert.deepEqual([points?.flat(), area], [[12, 4, 1, 0, 0, 0, 30, 1, 1], 9]);
});

test('a box is rescaled with separate factors for width and height', () => {
  const object = { name: 'a', edges: [1, 2, 3, 4] } as const;
  assert.deepEqual(scaled(object, size, { width: 200, height: 50 }), { name: 'a', edges: [2, 2, 6, 4] });
  assert.deepEqual(scaled(object, size, { width: 100, height: 150 }), { name: 'a', edges: [1, 6, 3, 12] });
});

test('a rotated box is replaced by its axis-aligned bounds, for either direction of rotation', () => {
  // The angle has the sine 0.6 and the cosine 0.8, which makes 20 x 10 pixels 22 wide and 20 high.
  const angle = (Math.asin(0.6) * 180) / Math.PI;
  for (const degrees of [angle, -angle, 180 + angle]) {
    const edges = rotatedBoxBounds([10, 20, 30, 30], degrees).map((edge) => Number(edge.toFixed(6)));
    assert.deepEqual(edges, [9, 15, 31, 35]);
  }
});

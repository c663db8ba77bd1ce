import assert from 'node:assert/strict';
import { test } from 'node:test';
import { shapeObject } from './labelme-shape.ts';

test('LabelMe rectangles and circles are converted to polygons, but lines are not', async () => {
  const drawn = async (type: string | null, ...points: readonly (readonly [number, number])[]) =>
    (await shapeObject({ label: 'a', points, shape_type: type }))?.polygons?.[0];
  assert.deepEqual(await drawn('rectangle', [5, 1], [2, 8]), [2, 1, 5, 1, 5, 8, 2, 8]);
  const circle = (await drawn('circle', [10, 10], [13, 14])) ?? [];
  assert.deepEqual([circle.length, circle[0], circle[1]], [128, 15, 10]);
  assert.deepEqual(await drawn(null, [0, 0], [1, 0], [1, 1]), [0, 0, 1, 0, 1, 1]);
  assert.deepEqual(
    [await drawn('polygon', [0, 0], [1, 0]), await drawn('line', [0, 0], [1, 0], [1, 1])],
    [undefined, undefined],
  );
});

test('a LabelMe circle with one point, or a mask shape without an image, yields no object', async () => {
  for (const type of ['circle', 'mask'])
    assert.equal(await shapeObject({ label: 'a', points: [[1, 1]], shape_type: type }), null);
});

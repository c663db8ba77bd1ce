import assert from 'node:assert/strict';
import { test } from 'node:test';
import { objectOf } from './coco-object.ts';

const around = { classes: new Map([['7', 'cat']]), location: 'here' };
const cat = { name: 'cat', isIgnored: false };
const read = (fields: object, more = {}) => objectOf({ category_id: 7, ...fields }, { ...around, ...more });

test('null fields and a bbox without four numbers are ignored in a COCO annotation', () => {
  assert.deepEqual(read({ bbox: null, segmentation: null, iscrowd: null }), cat);
  assert.deepEqual(read({ bbox: [1, 2, 3], segmentation: [[]], iscrowd: true }), { ...cat, isIgnored: true });
});

test("a COCO annotation's rotation attribute rotates its box, unless the annotation has a segmentation", () => {
  const edgesOf = (segmentation: object) =>
    read({ bbox: [2, 3, 6, 2], attributes: { rotation: '90' }, segmentation }).edges?.map(Math.round);
  assert.deepEqual(edgesOf([]), [4, 1, 6, 7]);
  assert.deepEqual(edgesOf([[2, 3, 8, 3, 8, 5]]), [2, 3, 8, 5]);
  assert.deepEqual(edgesOf({ size: [8, 10], counts: [19, 2, 59] }), [2, 3, 8, 5]);
});

test('COCO keypoints are read only for categories that define keypoints', () => {
  const withPoint = { pointCounts: new Map([['7', 1]]) };
  assert.deepEqual(read({ keypoints: [3, 4, 2], area: 5 }, { pointCounts: new Map() }), cat);
  assert.deepEqual(read({ keypoints: [3, 4, 2], area: -1 }, withPoint), { ...cat, points: [[3, 4, 1]] });
  assert.deepEqual(read({ keypoints: null, area: null }, withPoint), { ...cat, points: [[0, 0, 0]] });
});

test('the error for an unknown COCO category_id lists at most ten valid ids', () => {
  const classes = new Map([...'abcdefghijk'].map((id) => [id, id]));
  assert.throws(() => read({}, { classes }), /category_id 7; .*: a, b, c, d, e, f, g, h, i, j$/);
});

test('the box, polygons and RLE of a COCO annotation are parsed', () => {
  assert.deepEqual(read({ bbox: [1, 2, 3, 4], iscrowd: 1 }), { name: 'cat', isIgnored: true, edges: [1, 2, 4, 6] });
  assert.deepEqual(
    read({
      segmentation: [
        [1, 1, 2, 2],
        [1, 1, 2, 2, 3, 3, 4],
      ],
    }).polygons,
    [[1, 1, 2, 2, 3, 3]],
  );
  assert.deepEqual(read({ segmentation: { size: [2, 3], counts: [1, 5] } }).runs, {
    width: 3,
    height: 2,
    counts: [1, 5],
  });
});

test('a COCO segmentation may be a flat coordinate list or an RLE with string-encoded counts', () => {
  assert.deepEqual(read({ segmentation: [1, 1, 2, 2, 3, 1] }).polygons, [[1, 1, 2, 2, 3, 1]]);
  assert.deepEqual(read({ segmentation: { size: [2, 3], counts: '15' } }).runs?.counts, [1, 5]);
});

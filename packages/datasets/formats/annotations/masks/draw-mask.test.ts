import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decodeCocoRle } from '@thaw/common/labels/coco-rle.ts';
import { fc } from '../../../../../test/support/fast-check.ts';
import { drawnByCoco, drawnSize as size } from '../testing/drawn-by-coco.ts';
import { drawMask, maskSize } from './draw-mask.ts';

function likelyGroupSource(one: Uint8Array, other: Uint8Array): number {
  const [both, any] = [
    one.filter((value, i) => value && other[i]).length,
    one.filter((value, i) => value || other[i]).length,
  ];
  return both / any;
}

for (const [what, polygons, counts] of drawnByCoco) {
  test(`the mask matches pycocotools except for edge pixels: ${what}`, () => {
    const own = drawMask(size, [{ value: 1, polygons }], 0).classes;
    const runs = { ...size, counts: decodeCocoRle(counts) };
    const theirs = drawMask(size, [{ value: 1, runs }], 0).classes;
    assert.ok(likelyGroupSource(own, theirs) > 0.97, `${likelyGroupSource(own, theirs)}`);
    assert.equal(
      runs.counts.reduce((sum, count) => sum + count, 0),
      size.width * size.height,
    );
  });
}

test('drawing an RLE object reproduces its mask pixel for pixel', () => {
  const places = fc.array(fc.integer({ min: 0, max: 1 }), { minLength: 12, maxLength: 12 });
  fc.assert(
    fc.property(places, (columns) => {
      const counts = [0];
      for (const [i, value] of columns.entries()) {
        if (value !== (counts.length + 1) % 2) counts.push(0);
        counts[counts.length - 1] = (counts.at(-1) as number) + 1;
        assert.ok(i < 12);
      }
      const { classes } = drawMask({ width: 4, height: 3 }, [{ value: 1, runs: { width: 4, height: 3, counts } }], 0);
      assert.deepEqual(
        [...classes],
        Array.from({ length: 12 }, (_, i) => columns[(i % 4) * 3 + Math.floor(i / 4)]),
      );
    }),
  );
});

test('where two objects overlap in a mask, the smaller object is drawn on top', () => {
  const large = { value: 1, polygons: [[0, 0, 4, 0, 4, 1, 0, 1]] };
  const small = { value: 2, edges: [1, 0, 2, 1] as const };
  for (const objects of [
    [large, small],
    [small, large],
  ])
    assert.deepEqual([...drawMask({ width: 5, height: 1 }, objects, 0).classes], [1, 2, 1, 1, 0]);
});

test('a mask for a large image is downscaled to at most 1,024 pixels per side', () => {
  const photograph = { width: 4000, height: 3000 };
  assert.deepEqual(maskSize(photograph), { width: 1024, height: 768 });
  assert.deepEqual(maskSize({ width: 2000, height: 3000 }), { width: 683, height: 1024 });
  assert.deepEqual(maskSize({ width: 5000, height: 1 }), { width: 1024, height: 1 });
  const half = [[0, 0, 2000, 0, 2000, 3000, 0, 3000]];
  const runs = { ...photograph, counts: [0, 2000 * 3000, 2000 * 3000] };
  for (const object of [{ polygons: half }, { runs }]) {
    const { classes } = drawMask(photograph, [{ value: 1, ...object }], 0);
    assert.equal(classes.filter((value) => value === 1).length, 512 * 768);
  }
});

test('a mask shows the smaller of two overlapping objects on top, whether they are polygons, boxes or RLE', () => {
  const forms = (value: number, from: number, to: number) => [
    { value, polygons: [[from, 0, to, 0, to, 1, from, 1]] },
    { value, edges: [from, 0, to, 1] as const },
    { value, runs: { width: 20, height: 2, counts: [8 * from, 8 * (to - from), 8 * (5 - to)] } },
  ];
  for (const small of forms(2, 3, 4))
    for (const large of forms(1, 0, 4))
      assert.deepEqual([...drawMask({ width: 5, height: 1 }, [small, large], 0).classes], [1, 1, 1, 2, 0]);
});

test('a small box is drawn on top of a larger RLE mask in a non-square image', () => {
  const large = { value: 1, runs: { width: 1, height: 4, counts: [0, 3, 1] } };
  const small = { value: 2, edges: [0, 1, 1, 2] as const };
  assert.deepEqual([...drawMask({ width: 1, height: 4 }, [small, large], 0).classes], [1, 2, 1, 0]);
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fc } from '../../../test/support/fast-check.ts';
import { packAnnotations, unpackAnnotations } from './annotations.ts';
import { decodeCocoRle, encodeCocoRle } from './coco-rle.ts';
import {
  forEachColumnRun,
  type InstanceMask,
  isInMask,
  maskArea,
  maskBounds,
  maskFromRleCounts,
  maskFromRuns,
  maskIntersection,
  maskWithinBox,
  rleCountsOf,
} from './instance-mask.ts';

const [width, height] = [7, 5];
const pixels = fc.array(fc.boolean(), { minLength: width * height, maxLength: width * height });
const seeded = { seed: 3, numRuns: 200 };
const traced = (covered: readonly boolean[]): InstanceMask =>
  maskWithinBox([0, 0, width, height], height, (x, y) => covered[x * height + y] as boolean);

test('run-length encoding preserves every pixel of a mask', () => {
  const holds = (covered: boolean[]): void => {
    const instanceMask = traced(covered);
    const visited = covered.map(() => false);
    forEachColumnRun(instanceMask, (x, top, bottom) => {
      assert.ok(top < bottom && bottom <= height);
      visited.fill(true, x * height + top, x * height + bottom);
    });
    assert.deepEqual(visited, covered);
    assert.deepEqual(
      covered.map((_, at) => isInMask(instanceMask, Math.floor(at / height) + 0.9, (at % height) + 0.1)),
      covered,
    );
    assert.equal(maskArea(instanceMask), covered.filter(Boolean).length);
    assert.ok(!isInMask(instanceMask, 0, height) && !isInMask(instanceMask, 1, -1));
  };
  fc.assert(fc.property(pixels, holds), seeded);
});

test('the intersection area of two instance masks is the number of pixels that both cover', () => {
  const holds = (one: boolean[], other: boolean[]): boolean =>
    maskIntersection(traced(one), traced(other)) === one.filter((is, at) => is && other[at]).length;
  fc.assert(fc.property(pixels, pixels, holds), seeded);
});

test('building a mask from pixel ranges merges ranges that overlap or touch, and drops empty ranges', () => {
  assert.deepEqual(
    maskFromRuns(
      [
        [8, 9],
        [0, 4],
        [1, 2],
        [4, 6],
        [7, 7],
      ],
      height,
    ).borders,
    [0, 6, 8, 9],
  );
});

test('a mask round-trips through COCO RLE, with run lengths that sum to the image area', () => {
  const holds = (covered: boolean[]): void => {
    const counts = rleCountsOf(traced(covered), width);
    assert.equal(
      counts.reduce((sum, count) => sum + count),
      width * height,
    );
    assert.deepEqual(maskFromRleCounts(decodeCocoRle(encodeCocoRle(counts)), height), traced(covered));
  };
  fc.assert(fc.property(pixels, holds), { ...seeded, examples: [[Array(35).fill(true)], [Array(35).fill(false)]] });
});

test('object annotations keep their instance masks or keypoints when serialized and read back', () => {
  const box = { label: 300, isIgnored: true, edges: [0.5, 1, 6, 4.25] } as const;
  const instanceMask = maskFromRuns(
    [
      [0, 3],
      [30, 35],
    ],
    height,
  );
  const pose = {
    area: 12.5,
    points: [
      [1.5, 2, 1],
      [0, 0, 0],
    ],
  } as const;
  for (const more of [{ instanceMask }, { pose }]) {
    const boxes = [
      { ...box, ...more },
      { ...box, label: 0, isIgnored: false, ...more },
    ];
    const regions = { kind: 'boxes', width, height, boxes } as const;
    assert.deepEqual(unpackAnnotations(packAnnotations(regions)), regions);
  }
});

test('a mask built from a box includes partly covered pixels', () => {
  const instanceMask = maskWithinBox([1.5, 0.5, 2.5, 2], height, () => true);
  assert.deepEqual([instanceMask.borders, maskBounds(instanceMask)], [[5, 7, 10, 12], [1, 0, 3, 2]]); // biome-ignore format: a table
  assert.ok(isInMask(instanceMask, 1, 0));
  assert.deepEqual(
    [maskBounds({ height, borders: [7, 8, 10, 14, 16, 17] }), maskBounds({ height, borders: [] })],
    [[1, 0, 4, 4], null],
  );
});

test('a compressed COCO RLE string is encoded and decoded in the format of pycocotools', () => {
  // 40 is 8 + 32, and from the fourth count on the differences are -2 and 16, whose highest bit needs another character.
  const [counts, text] = [[3, 40, 5, 38, 21], '3X15N`0'];
  assert.deepEqual([encodeCocoRle(counts), decodeCocoRle(text)], [text, counts]);
});

test('COCO RLE counts start with 0 if a mask covers the first pixel, and do not end with 0', () => {
  assert.deepEqual(rleCountsOf({ height, borders: [0, 3, 30, 35] }, width), [0, 3, 27, 5]);
  assert.ok(isInMask({ height, borders: [0, 3] }, 0, 0));
});

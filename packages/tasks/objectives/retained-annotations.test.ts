import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Annotations } from '@thaw/common/labels/annotations.ts';
import { decodeRetainedAnnotations, encodeRetainedAnnotations } from './retained-annotations.ts';

const found = (count: number): Annotations => ({
  kind: 'boxes',
  width: 448,
  height: 336,
  boxes: Array.from({ length: count }, (_, i) => ({ label: i, edges: [i, 2, i + 0.5, 300], isIgnored: false })),
});

test('annotations saved for the report survive a JSON round trip', () => {
  for (const count of [0, 1, 2, 3, 50]) {
    const about = encodeRetainedAnnotations(found(count));
    assert.ok(Object.values(about).every(Number.isSafeInteger));
    assert.deepEqual(decodeRetainedAnnotations(JSON.parse(JSON.stringify(about))), found(count));
  }
});

test("a sample's annotations are left out of the evaluation report if they exceed the size limit", () => {
  assert.deepEqual(encodeRetainedAnnotations(found(500)), {});
  assert.equal(decodeRetainedAnnotations({}), null);
  assert.equal(decodeRetainedAnnotations({ bytes: 1e12 }), null);
});

test('an object whose instance mask is too large for the report is saved with its box only', () => {
  const box = { label: 1, edges: [0, 0, 100, 100], isIgnored: false } as const;
  const instanceMask = { height: 100, borders: Array.from({ length: 4000 }, (_, i) => i) };
  const regions = { kind: 'boxes', width: 100, height: 100, boxes: [box] } as const;
  assert.deepEqual(
    decodeRetainedAnnotations(encodeRetainedAnnotations({ ...regions, boxes: [{ ...box, instanceMask }] })),
    regions,
  );
});

test('a segmentation mask is left out of the evaluation report if its encoding exceeds 3000 bytes', () => {
  // The header takes nine bytes, a one-pixel run two, and the long run three.
  const striped = (runs: number): Annotations => {
    const classes = Uint8Array.from({ length: runs + 200 }, (_, place) => (place < runs ? place % 2 : 2));
    const size = { width: classes.length, height: 1 };
    return { kind: 'mask', ...size, mask: { kind: 'mask', ...size, classes } };
  };
  const about = encodeRetainedAnnotations(striped(1494));
  assert.deepEqual([about.bytes, Object.keys(about).length], [3000, 501]);
  assert.deepEqual(decodeRetainedAnnotations(about), striped(1494));
  assert.deepEqual(encodeRetainedAnnotations(striped(1495)), {});
});

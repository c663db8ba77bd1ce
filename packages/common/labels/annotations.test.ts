import assert from 'node:assert/strict';
import { test } from 'node:test';
import { keyedStream } from '../random/stream.ts';
import { type Annotations, classesIn, packAnnotations, relabeled, unpackAnnotations } from './annotations.ts';
import { ignoreIndex, tagSet } from './label.ts';

const boxes: Annotations = {
  kind: 'boxes',
  width: 640,
  height: 480,
  boxes: [
    { label: 300, edges: [0, 0.5, 640, 480], isIgnored: false },
    { label: 0, edges: [12.25, 3, 13, 4], isIgnored: true },
  ],
};

function drawnMask(seed: number): Annotations {
  const stream = keyedStream(seed, 'initialise', 'mask');
  const [width, height] = [1 + stream.below(40), 1 + stream.below(40)];
  let label = 0;
  const classes = Uint8Array.from({ length: width * height }, () => {
    if (stream.uniform() < 0.02) label = [0, 1, 2, 254, ignoreIndex][stream.below(5)] as number;
    return label;
  });
  return { kind: 'mask', width: 4 * width, height: 3 * height, mask: { kind: 'mask', width, height, classes } };
}

const remapped = (annotations: Annotations, numberOf: (label: number) => number): Annotations =>
  unpackAnnotations(relabeled(packAnnotations(annotations), numberOf));

test('annotations are unchanged after serialization and deserialization', () => {
  for (const regions of [boxes, { ...boxes, boxes: [] }, ...Array.from({ length: 100 }, (_, seed) => drawnMask(seed))])
    assert.deepEqual(unpackAnnotations(packAnnotations(regions)), regions);
});

test('a one-megapixel mask of a single class is run-length encoded in under 20 bytes', () => {
  const classes = new Uint8Array(1024 * 1024).fill(7);
  const mask = { kind: 'mask', width: 1024, height: 1024, classes } as const;
  assert.ok(packAnnotations({ kind: 'mask', width: 9, height: 9, mask }).length < 20);
});

test('remapping class indices leaves unlabeled mask pixels unchanged', () => {
  const mask = { kind: 'mask', width: 3, height: 1, classes: Uint8Array.of(1, ignoreIndex, 2) } as const;
  const regions = remapped({ kind: 'mask', width: 3, height: 1, mask }, (label) => label + 10);
  assert.deepEqual([...classesIn(packAnnotations(regions))], [11, 12]);
  assert.deepEqual(regions.kind === 'mask' && [...regions.mask.classes], [11, ignoreIndex, 12]);
});

test('multi-label tags stay sorted after class indices are remapped', () => {
  const tags = remapped(tagSet([0, 200]), (label) => 300 - label);
  assert.deepEqual([...classesIn(packAnnotations(tags))], [100, 300]);
  const answer: Annotations = { kind: 'answer', width: 8, height: 1, first: 2, last: 3, right: ['Ada'] };
  assert.deepEqual([remapped(answer, () => 9), classesIn(packAnnotations(answer)).size], [answer, 0]);
});

test('remapping class indices keeps box coordinates', () => {
  const expected = boxes.boxes.map((box, i) => ({ ...box, label: [301, 1][i] }));
  assert.deepEqual(
    remapped(boxes, (label) => label + 1),
    { ...boxes, boxes: expected },
  );
});

test('unpacking a truncated run-length mask fails instead of filling the missing pixels', () => {
  const mask = { kind: 'mask', width: 3, height: 1, classes: Uint8Array.of(1, 1, 2) } as const;
  const torn = packAnnotations({ kind: 'mask', width: 3, height: 1, mask }).subarray(0, -2);
  assert.throws(() => unpackAnnotations(torn), /cover 2 .* 3 pixels/);
});

test('classes can be merged directly in a run-length encoded segmentation mask', () => {
  const packed = (...labels: number[]): Uint8Array => {
    const classes = Uint8Array.from(labels.flatMap((label) => Array<number>(100).fill(label)));
    const size = { width: 100, height: labels.length };
    return packAnnotations({ kind: 'mask', ...size, mask: { kind: 'mask', ...size, classes } });
  };
  assert.deepEqual(
    relabeled(packed(0, 1, 255, 2, 0), (label) => label >> 1),
    packed(0, 0, 255, 1, 0),
  );
});

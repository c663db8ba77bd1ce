import assert from 'node:assert/strict';
import { it } from 'node:test';
import { viewStream } from '@thaw/common/data/epoch-order.ts';
import { packAnnotations, unpackAnnotations } from '@thaw/common/labels/annotations.ts';
import { type Boxes, type Mask, tagSet } from '@thaw/common/labels/label.ts';
import { modalityOf } from '@thaw/tasks/tasks.ts';
import type { SampleRef } from '../cache/level.ts';
import type { JobContext } from '../stage/job-context.ts';
import { microBatchOf } from '../stage/micro-batch.ts';
import { labelsOf } from './labels.ts';

const size = { width: 40, height: 20 };
const box = { label: 3, edges: [4, 2, 14, 12] as const, isIgnored: false };
const classes = Uint8Array.from({ length: 800 }, (_, i) => (i % 40 < 10 ? 7 : i < 400 ? 255 : 0));
const packed = [
  packAnnotations({ kind: 'boxes', ...size, boxes: [box] }),
  packAnnotations({ kind: 'mask', ...size, mask: { kind: 'mask', ...size, classes } }),
];

function aContext(task: string, regions: Uint8Array): JobContext {
  const columns = { ids: ['a'], paths: ['a.png'], labels: [0], byteLengths: [1], regions: [regions] };
  const preprocessing = { width: 20, height: 20, resize: 'squash' };
  const job = {
    task,
    model: { preprocessing },
    data: { augment: [{ kind: 'flip', axis: 'horizontal' }] },
    train: { seed: 1 },
  };
  return { job, manifest: { sets: { train: columns, validation: columns, test: columns } } } as unknown as JobContext;
}

const views = Array.from({ length: 8 }, (_, view): SampleRef => ({ set: 'train', index: 0, view }));

it('box and mask annotations round-trip through a compact encoding', () => {
  assert.deepEqual(unpackAnnotations(packed[0] as Uint8Array), { kind: 'boxes', ...size, boxes: [box] });
  assert.deepEqual(unpackAnnotations(packed[1] as Uint8Array), {
    kind: 'mask',
    ...size,
    mask: { kind: 'mask', ...size, classes },
  });
  assert.ok((packed[1]?.length ?? 0) < 200);
});

it('flip augmentation mirrors boxes and masks consistently, and only in the training set', () => {
  const boxes = aContext('objectDetection', packed[0] as Uint8Array);
  const masks = aContext('semanticSegmentation', packed[1] as Uint8Array);
  const lefts = Array.from(labelsOf(boxes, views), (label) => (label as Boxes).boxes[0]?.edges[0]);
  const firsts = Array.from(labelsOf(masks, views), (label) => (label as Mask).classes[0]);
  assert.deepEqual([...new Set(lefts)].sort(), [13, 2]);
  assert.deepEqual(
    firsts,
    lefts.map((left) => (left === 2 ? 7 : 255)),
  );
  for (const set of ['validation', 'test'] as const) {
    const unvaried = labelsOf(
      boxes,
      views.map((ref) => ({ ...ref, set })),
    );
    assert.deepEqual(
      Array.from(unvaried, (label) => (label as Boxes).boxes[0]?.edges[0]),
      Array(8).fill(2),
    );
  }
});

it('augmented bounding box labels also record the original boxes and the transform that was applied', () => {
  const context = aContext('objectDetection', packed[0] as Uint8Array);
  const { task, model, data } = context.job;
  const placing = modalityOf(task).coordinateTransformer?.({ settings: model.preprocessing, augment: data.augment });
  assert.deepEqual(
    Array.from(labelsOf(context, views), (label) => (label as Boxes).original),
    views.map(({ view }) => ({ ...size, boxes: [box], placement: placing?.(size, viewStream(1, view, 'a')) })),
  );
});

it("a low-resolution mask is scaled to its image's size, even if their aspect ratios differ", () => {
  const placed = (width: number, height: number) => {
    const classAt = (x: number, y: number): number => (x < width / 4 ? 7 : y < height * 0.4 ? 1 : 0);
    const classes = Uint8Array.from({ length: width * height }, (_, i) => classAt(i % width, Math.floor(i / width)));
    const regions = packAnnotations({ kind: 'mask', ...size, mask: { kind: 'mask', width, height, classes } });
    return labelsOf(aContext('semanticSegmentation', regions), views.slice(0, 1));
  };
  assert.deepEqual(placed(20, 5), placed(40, 20));
});

it('a partly filled object detection micro-batch is padded with zero-weight labels', () => {
  const rows = { refs: views.slice(0, 1), present: [true], features: new Float32Array(2), microBatch: 2, epoch: 0 };
  const { labels, weights } = microBatchOf(aContext('objectDetection', packed[0] as Uint8Array), rows);
  assert.deepEqual([labels.length, ...weights], [2, 1, 0]);
});

it('augmentation does not change question answering spans or multi-label targets', () => {
  const answer = { kind: 'answer', width: 8, height: 1, first: 2, last: 4, right: ['an answer'] } as const;
  for (const [task, label] of [
    ['questionAnswering', answer],
    ['imageClassification', tagSet([1, 4])],
  ] as const) {
    assert.deepEqual(labelsOf(aContext(task, packAnnotations(label)), views.slice(3, 4)), [label]);
  }
});

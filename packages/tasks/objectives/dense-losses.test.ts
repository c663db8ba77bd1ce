// Compares dense prediction losses with their definitions in plain arithmetic.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as tf from '@tensorflow/tfjs-core';
import '@tensorflow/tfjs-backend-cpu';
import '@tensorflow/tfjs-layers';
import { type Boxes, ignoreIndex, type Mask } from '@thaw/common/labels/label.ts';
import { keyedStream } from '@thaw/common/random/stream.ts';
import { unscaled } from '@thaw/graph/output-spec.ts';
import { objectDetection } from './object-detection/object-detection.ts';
import { semanticSegmentation } from './semantic-segmentation/semantic-segmentation.ts';

const grid = { height: 3, width: 4 };

function lossOf(
  learning: object,
  outputs: readonly number[],
  { target, channels }: { target: Float32Array; channels: number },
) {
  const { losses } = learning as typeof objectDetection.learning;
  const batch = {
    outputs: tf.tensor(outputs as number[], [1, grid.height, grid.width, channels]),
    targets: tf.tensor(target, [1, target.length]),
  };
  return (losses(tf, batch, { kind: '', gamma: 2, labelSmoothing: 0 }).dataSync() as Float32Array)[0] as number;
}

test('the segmentation loss sums the cross-entropy of labeled pixels and divides by the total pixel count', async () => {
  await tf.setBackend('cpu');
  const classes = 3;
  const network = { outputs: classes, grid, scale: unscaled };
  const { learning } = semanticSegmentation;
  const size = learning.targetSize?.(network) as number;
  // The left half is class 2, and the right half is unlabeled.
  const mask: Mask = {
    kind: 'mask',
    width: 16,
    height: 12,
    classes: Uint8Array.from({ length: 16 * 12 }, (_, at) => (at % 16 < 8 ? 2 : ignoreIndex)),
  };
  const target = new Float32Array(size);
  learning.addTarget?.(target, mask, { share: 1, scale: unscaled, grid });
  const logits = [0.5, -1, 2];
  const outputs = Array.from({ length: grid.height * grid.width }, () => logits).flat();
  const all = logits.reduce((sum, one) => sum + Math.exp(one), 0);
  const expected = -Math.log(Math.exp(2) / all) / 2;
  assert.ok(Math.abs(lossOf(learning, outputs, { target, channels: classes }) - expected) < 1e-5);
});

test('the detection loss is the focal loss plus the GIoU loss, averaged over the cells assigned to objects', async () => {
  await tf.setBackend('cpu');
  const classes = 2;
  const channels = classes + 4;
  const { learning } = objectDetection;
  const target = new Float32Array(learning.targetSize?.({ outputs: channels, grid, scale: unscaled }) as number);
  const label: Boxes = {
    kind: 'boxes',
    width: 40,
    height: 30,
    boxes: [{ label: 1, edges: [10, 10, 20, 20], isIgnored: false }],
  };
  learning.addTarget?.(target, label, { share: 1, scale: unscaled, grid });
  const stream = keyedStream(1, 'initialise', 'boxes');
  const outputs = Array.from({ length: grid.height * grid.width * channels }, () => stream.uniform() - 0.5);
  // The box is the cell in the middle row and second column, so its edges are half a cell away.
  let expected = 0;
  for (let place = 0; place < grid.height * grid.width; place++) {
    const own = outputs.slice(place * channels, (place + 1) * channels);
    const isTold = place === grid.width + 1;
    for (let label = 0; label < classes; label++) {
      const probability = 1 / (1 + Math.exp(4 - (own[label] as number)));
      const right = isTold && label === 1 ? probability : 1 - probability;
      expected += (isTold && label === 1 ? 0.25 : 0.75) * (1 - right) ** 2 * -Math.log(right);
    }
    if (!isTold) continue;
    const [left, top, right, bottom] = own.slice(classes).map((one) => 4 * Math.exp(one)) as [
      number,
      number,
      number,
      number,
    ];
    // The true box is inside the predicted one, which is therefore also their hull.
    expected += 1 - 1 / ((left + right) * (top + bottom));
  }
  assert.ok(Math.abs(lossOf(learning, outputs, { target, channels }) - expected) < 1e-4);
});

test("the quality focal loss uses the predicted box's IoU as the score target, with no gradient through the IoU", async () => {
  await tf.setBackend('cpu');
  const targets = tf.tensor([[1, 2, 2, 2, 2, 1, 1]]);
  // The score is 0.5, and the box is twice as wide and high as the true one.
  const outputs = tf.tensor([4, 0, 0, 0, 0], [1, 1, 1, 5]);
  const lossWith = (giou: number) => (x: tf.Tensor) =>
    objectDetection.learning.losses(tf, { outputs: x, targets }, { kind: 'qualityBoxes', giou });
  const [loss = 0] = lossWith(2)(outputs).dataSync();
  assert.ok(Math.abs(loss - (Math.LN2 * (0.5 - 0.25) ** 2 + 2 * 0.75)) < 1e-5);
  assert.deepEqual([...tf.grad(lossWith(0))(outputs).dataSync()].map(Boolean), [true, false, false, false, false]);
});

test('small and large objects contribute equally to the quality focal loss', () => {
  const target = new Float32Array(12 * 7);
  const boxes = (
    [
      [0, 0, 1, 1],
      [2, 1, 4, 3],
    ] as const
  ).map((edges) => ({ label: 0, edges, isIgnored: false }));
  const part = { share: 1, scale: unscaled, grid, loss: { kind: 'qualityBoxes' } };
  objectDetection.learning.addTarget?.(target, { kind: 'boxes', ...grid, boxes }, part);
  assert.deepEqual([...target.filter((weight, i) => i % 7 === 5 && weight > 0)], [0.5, 0.125, 0.125, 0.125, 0.125]);
});

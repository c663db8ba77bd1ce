import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as tf from '@tensorflow/tfjs-core';
import '@tensorflow/tfjs-backend-cpu';
import { identityAffine } from '@thaw/common/labels/affine.ts';
import { unpackAnnotations } from '@thaw/common/labels/annotations.ts';
import { ignoreIndex, type Mask } from '@thaw/common/labels/label.ts';
import { keyedStream } from '@thaw/common/random/stream.ts';
import { assertNear } from '@thaw/common/testing/assert-near.ts';
import { unscaled as scale } from '@thaw/graph/output-spec.ts';
import { decodeRetainedAnnotations } from '../retained-annotations.ts';
import { evaluated } from '../testing/evaluated.ts';
import { semanticSegmentation } from './semantic-segmentation.ts';
import { upsampledArgmax, upsampleTensor } from './upsample.ts';

const aMask = (width: number, classes: readonly number[]): Mask => {
  return { kind: 'mask', width, height: classes.length / width, classes: Uint8Array.from(classes) };
};

test('upsampling matches a bilinear resize with half-pixel centers', async () => {
  await tf.setBackend('cpu');
  const stream = keyedStream(1, 'probe', 'probabilities');
  const values = Float32Array.from({ length: 2 * 3 * 4 * 5 }, () => stream.uniform());
  tf.tidy(() => {
    const x = tf.tensor4d(values, [2, 3, 4, 5]);
    const resized = (height: number, width: number) => tf.image.resizeBilinear(x, [height, width], false, true);
    assertNear(upsampleTensor(tf, x, 2).dataSync(), [...resized(6, 8).dataSync()]);
    const found = upsampledArgmax(
      values.subarray(0, 60),
      { height: 3, width: 4, classes: 5 },
      { height: 7, width: 10 },
    );
    assert.deepEqual([...found], [...tf.argMax(resized(7, 10), -1).dataSync().subarray(0, 70)]);
  });
});

test('a pixel with tied class probabilities gets the first class', () => {
  const place = { height: 1, width: 1 };
  assert.deepEqual([...upsampledArgmax(Float32Array.of(0.2, 0.4, 0.4), { ...place, classes: 3 }, place)], [1]);
});

test("downsampling a segmentation mask gives soft targets with each class's share of the pixels", () => {
  // The target has 8 x 16 cells and two classes. Each cell covers two vertically adjacent pixels.
  const classes = Array<number>(16 * 16)
    .fill(ignoreIndex)
    .with(16 + 3, 1)
    .with(2 * 16, 0);
  const row = new Float32Array(8 * 16 * 2);
  semanticSegmentation.learning.addTarget?.(row, aMask(16, classes), {
    share: 1,
    scale,
    grid: { height: 2, width: 4 },
  });
  assert.deepEqual(
    [...row.entries()].filter(([, share]) => share !== 0),
    [
      [2 * 3 + 1, 0.5],
      [2 * 16, 0.5],
    ],
  );
});

test('mean IoU and pixel accuracy pool the pixels of all images', () => {
  const network = { outputs: 2, grid: { height: 2, width: 1 }, scale };
  // The model predicts class 0 for the upper half and class 1 for the lower half.
  const answers = [
    { label: aMask(3, [0, 0, 0, 1, 1, 1]), outputs: [1, 0, 0, 1], loss: 1 },
    { label: aMask(3, [0, 0, 0, 0, 0, 1]), outputs: [1, 0, 0, 1], loss: 2 },
  ];
  const { metrics, details, sums } = evaluated(semanticSegmentation, network, answers);
  assertNear([metrics.loss, metrics.meanIou, metrics.pixelAccuracy], [1.5, (6 / 8 + 4 / 6) / 2, 10 / 12]);
  assert.match(
    details(['sky', 'sea'])
      .worstMistakes.map(({ id, prediction }) => `${id}: ${prediction}`)
      .join('\n'),
    /^b: 33\.3 % .*$/,
  );
  const mask = aMask(4, [...Array<number>(16).fill(0), ...Array<number>(16).fill(1)]);
  assert.deepEqual(decodeRetainedAnnotations(sums.kept.mistakes?.samples[0]?.about ?? {}), {
    kind: 'mask',
    width: 3,
    height: 2,
    mask,
  });
  assert.deepEqual(evaluated(semanticSegmentation, { ...network, isTest: false }, answers).sums.kept, {});
});

test('a large mispredicted mask is downscaled before it is saved for the report', () => {
  const model = { outputs: 2, grid: { height: 2, width: 224 }, scale };
  const outputs = Array.from({ length: 2 * 224 }, () => [1, 0]).flat();
  const { sums } = evaluated(semanticSegmentation, model, [{ label: aMask(2, [0, 1]), outputs, loss: 1 }]);
  const retained = decodeRetainedAnnotations(sums.kept.mistakes?.samples[0]?.about ?? {});
  assert.deepEqual(retained, { kind: 'mask', width: 2, height: 1, mask: aMask(112, Array<number>(112).fill(0)) });
});

test("a predicted mask covers the original image, with no class for pixels outside the model's input crop", () => {
  const placement = { width: 4, height: 1, map: { ...identityAffine, left: -1 } };
  const seen = { outputs: 2, scale, grid: { height: 1, width: 2 }, size: { width: 7, height: 1 }, placement };
  const outputs = Float32Array.of(1, 0, 0.25, 0.75);
  const expected = { kind: 'mask', ...seen.size, mask: aMask(7, [ignoreIndex, 0, 0, 1, 1, ignoreIndex, ignoreIndex]) };
  assert.deepEqual(semanticSegmentation.predictions.found?.(outputs, seen), expected);
  const { doubt, label } = semanticSegmentation.predictions.suggest?.(outputs, ['sky', 'sea'], seen) ?? {};
  assert.deepEqual([doubt, label?.kind === 'masks' && unpackAnnotations(label.packed)], [0.25, expected]);
});

test('the segmentation head has extra hidden layers for a CNN backbone, but none for a transformer', () => {
  assert.deepEqual(
    [true, false].map((isOfTokens) => semanticSegmentation.grid?.head(isOfTokens).length),
    [0, 3],
  );
});

test("a predicted mask is resized to the original image's height", () => {
  const placement = { width: 1, height: 4, map: { ...identityAffine, yy: 2 } };
  const seen = { outputs: 2, scale, grid: { height: 2, width: 1 }, size: { width: 1, height: 2 }, placement };
  assert.deepEqual(semanticSegmentation.predictions.found?.(Float32Array.of(1, 0, 0, 1), seen), {
    kind: 'mask',
    ...seen.size,
    mask: aMask(1, [0, 1]),
  });
});

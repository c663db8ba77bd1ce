import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as tf from '@tensorflow/tfjs-core';
import '@tensorflow/tfjs-backend-cpu';
import { ignoreIndex } from '@thaw/common/labels/label.ts';
import { unscaled } from '@thaw/graph/output-spec.ts';
import { semanticSegmentation } from './semantic-segmentation.ts';

/** The losses of masks of 2 x 2 pixels, if the model predicts 1/2, 1/4 and 1/4 for the classes of every pixel. */
function lossesOf(masks: readonly (readonly number[])[], dice: number): number[] {
  const { learning } = semanticSegmentation;
  const loss = { kind: 'crossEntropyDice', dice };
  const model = { outputs: 3, grid: { height: 1, width: 1 }, scale: unscaled };
  const targets = masks.map((classes) => {
    const row = new Float32Array(learning.targetSize?.(model, loss) as number);
    const mask = { kind: 'mask', width: 2, height: 2, classes: Uint8Array.from(classes) } as const;
    learning.addTarget?.(row, mask, { ...model, share: 1, loss });
    return [...row];
  });
  const outputs = tf.tensor4d(masks.map(() => [[[Math.LN2, 0, 0]]]));
  return [...learning.losses(tf, { outputs, targets: tf.tensor2d(targets) }, loss).dataSync()];
}

test('the Dice loss averages over the classes of each image and excludes unlabeled pixels', async () => {
  await tf.setBackend('cpu');
  const none = ignoreIndex;
  const cases = [
    { mask: [0, 0, 0, 1], crossEntropy: (5 * Math.LN2) / 4, dice: 1 - (3 / 5 + 1 / 4) / 2 },
    { mask: [2, 2, none, none], crossEntropy: Math.LN2, dice: 1 - 1 / 2.5 },
    { mask: [none, none, none, none], crossEntropy: 0, dice: 0 },
  ];
  const masks = cases.map(({ mask }) => mask);
  for (const weight of [0, 1, 3]) {
    const found = lossesOf(masks, weight);
    for (const [i, { crossEntropy, dice }] of cases.entries())
      assert.ok(Math.abs((found[i] as number) - crossEntropy - weight * dice) < 1e-5, `${weight}: ${found}`);
  }
});

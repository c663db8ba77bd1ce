// Extends determinism.test.ts to more trainers, lower gradient precision and all regularization options.

import assert from 'node:assert/strict';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import type { Report } from '@thaw/results/report.ts';
import { trainedBy } from '../support/determinism.ts';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';
import { writeTinyJob } from '../support/fixtures/tiny-job.ts';
import { skipWithoutEngine } from '../support/needed-parts.ts';

/** Enables every source of randomness: augmentation with two views, and dropout in the head. */
const augmented = {
  spec: {
    data: {
      augment: [{ flip: { axis: 'horizontal' } }, { crop: { area: [0.7, 1] } }, { brightness: { amount: 0.2 } }],
      views: 2,
    },
    output: { calibrate: 'temperature' },
  },
};

/** Focal loss, class weights, mixing of both features and pixels, EMA and RandAugment. */
const regularized = {
  spec: {
    data: { augment: [{ randAugment: {} }], views: 2 },
    train: {
      loss: { focal: { gamma: 1.5, labelSmoothing: 0.1 } },
      classWeights: { perClass: { circle: 0.5, square: 1, stripes: 2 } },
      mixup: { alpha: 0.4, at: 'boundary' },
      cutmix: { at: 'pixels' },
      ema: { decay: 0.7 },
      schedule: {
        stages: [
          { name: 'head', trainable: ['head/**'], epochs: 2 },
          { name: 'last-block', trainable: ['head/**', 'last(1)'], epochs: 1, learningRate: 0.002 },
        ],
      },
    },
  },
};

const folder = await temporaryFolder({ after });

describe('the trained weights', { skip: await skipWithoutEngine() }, () => {
  let plain: Report;

  before(async () => {
    await writeTinyJob(folder, { changes: augmented });
    await writeTinyJob(path.join(folder, 'regularized'), { changes: regularized });
  });

  it('are bitwise identical with 1, 2 and 4 trainers', async () => {
    plain = await trainedBy([1, 2, 4], folder, { isolated: true });
    assert.ok((plain.test.calibrated?.temperature ?? 1) !== 1, 'a temperature was fitted');
  });

  it('are bitwise identical for 1 and 2 trainers with 16-bit gradient sums', async () => {
    const args = ['--set', 'train.gradientPrecision=int16'];
    const { weightsDigest, test } = await trainedBy([1, 2], folder, { out: 'int16', args });
    assert.notEqual(weightsDigest, plain.weightsDigest);
    assert.ok(Math.abs(test.loss - plain.test.loss) < 0.1, `${test.loss} and ${plain.test.loss}`);
  });

  it('differ with a different seed', async () => {
    const args = ['--set', 'train.seed=8'];
    const { weightsDigest } = await trainedBy([1], folder, { out: 'seed', args });
    assert.notEqual(weightsDigest, plain.weightsDigest);
  });

  it('are bitwise identical for 1 and 2 trainers with all regularization options', async () => {
    const { loss } = await trainedBy([1, 2], path.join(folder, 'regularized'));
    assert.equal(loss.kind, 'focal');
  });
});

// Thaw's core guarantee: the final weights are bitwise identical for any number of trainers, across every kind of stage
// transition. determinism.extended.test.ts covers more trainers and more job options.

import assert from 'node:assert/strict';
import { readdir, readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import type { Report } from '@thaw/results/report.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { assertBitwiseIdentical, reportIn, trainedBy } from '../support/determinism.ts';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';
import { writeTinyJob } from '../support/fixtures/tiny-job.ts';
import { skipWithoutEngine } from '../support/needed-parts.ts';
import { eventsOf, startThaw } from '../support/thaw-process.ts';

/**
 * Covers random augmentation, refreezing a block, restoring the best state, changing the micro-batch size and a partial
 * epoch.
 */
const variedSchedule = {
  spec: {
    data: {
      augment: [{ flip: { axis: 'horizontal' } }, { crop: { area: [0.7, 1] } }, { brightness: { amount: 0.2 } }],
      views: 2,
      maxBadSamples: 0.2,
    },
    // Features that do not fit in memory are recomputed.
    trainers: { cache: { disk: '0' } },
    train: {
      schedule: {
        stages: [
          { name: 'head', trainable: ['head/**'], epochs: 2 },
          { name: 'last-block', trainable: ['head/**', 'last(1)'], epochs: 1, microBatch: 2, learningRate: 0.002 },
          { name: 'head-again', trainable: ['head/**'], steps: 5, onEnter: 'restoreBest', optimizerState: 'reset' },
          { name: 'two-blocks', trainable: ['head/**', 'last(2)'], epochs: 1, learningRate: 0.001 },
        ],
      },
    },
    output: { calibrate: 'temperature' },
  },
};

/** Updates batch norm statistics in the backbone, then the head, then both after restoring a state with them. */
const normalizing = {
  spec: {
    model: {
      head: [{ globalAveragePooling: {} }, { batchNormalization: { momentum: 0.9 } }, { dropout: { rate: 0.1 } }],
    },
    train: {
      schedule: {
        stages: [
          { name: 'adapt', trainable: ['head/**'], epochs: 2, batchNorm: 'adapt' },
          { name: 'head', trainable: ['head/**'], epochs: 2, batchNorm: 'train' },
          { name: 'blocks', trainable: ['head/**', 'last(2)'], epochs: 2, batchNorm: 'train', onEnter: 'restoreBest' },
          { name: 'frozen', trainable: ['head/**', 'last(1)'], epochs: 1 },
        ],
      },
    },
  },
};

const folder = await temporaryFolder({ after });

describe('the trained weights', { skip: await skipWithoutEngine() }, () => {
  let first: Report | null = null;

  before(async () => {
    await writeTinyJob(folder, { changes: variedSchedule });
    // Corrupts three images. A sample's id determines its split.
    for (const name of ['007', '019', '031'])
      await writeFile(path.join(folder, 'images', 'square', `${name}.png`), 'bad');
    await writeTinyJob(path.join(folder, 'normalizing'), { changes: normalizing });
  });

  for (const [trainers, memory, bytes] of [
    [1, 'all features', undefined],
    [3, 'a few features', '6000'],
  ] as const) {
    it(`do not depend on the trainer count or the cache size (trainers: ${trainers}, in memory: ${memory})`, async () => {
      const out = path.join(folder, `out-${trainers}`);
      const thaw = await startThaw(['run', 'job.yaml', '--trainers', `${trainers}`, '--out', out, '--json'], {
        cwd: folder,
        env: bytes === undefined ? {} : { THAW_FEATURE_BYTES: bytes },
      });
      const { status, stdout, said } = await thaw.ended;
      assert.equal(status, 0, said);
      const report = await reportIn(out);
      first ??= report;
      assertBitwiseIdentical(report, first);
      assert.equal(report.jobDigest, first.jobDigest);
      assert.equal(report.trainers.length, trainers);
      assert.ok((report.test.calibrated?.temperature ?? 1) !== 1, 'a temperature was fitted');
      assert.ok(report.badSamples.counts.train > 0, JSON.stringify(report.badSamples));
      assert.deepEqual(report.badSamples.counts, first.badSamples.counts);
      assert.deepEqual(
        report.stages.map(({ history }) => history.map(({ steps }) => steps)),
        [[3, 3], [6], [3, 2], [3]],
      );
      assert.equal(await overflowed(out), bytes !== undefined);
      assert.equal(eventsOf(stdout).at(-1)?.weightsDigest, report.weightsDigest);
      assert.deepEqual(await thaw.family(), []);
      assert.deepEqual(await thaw.temporaryFiles(), []);
    });
  }

  it('are bitwise identical for 1 and 3 trainers when training updates the batch norm statistics', async () => {
    await trainedBy([1, 3], path.join(folder, 'normalizing'));
  });
});

/** Whether any trainer logged that its features do not fit in memory. */
async function overflowed(out: string): Promise<boolean> {
  const { logs } = resultFiles(out);
  const texts = await Promise.all((await readdir(logs)).map((name) => readFile(path.join(logs, name), 'utf8')));
  return texts.some((text) => /features of \d+ of \d+ samples fit in memory/.test(text));
}

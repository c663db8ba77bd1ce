// A head stage on a part of the clips, and the stage that replaces it after a rollback, on real trainers.

import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, it } from 'node:test';
import { reportIn } from '../support/determinism.ts';
import { flashInput, writeFlashClips, writeShallowModel } from '../support/fixtures/flash-clips.ts';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';
import { thawOutput } from '../support/thaw-process.ts';

const cwd = await temporaryFolder({ after });

async function run(trainers: number) {
  const out = path.join(cwd, `out-${trainers}`);
  await thawOutput(['run', 'job.yaml', '--trainers', String(trainers), '--out', out], { cwd });
  return reportIn(out);
}

it('a rollback exports a head that has seen all clips, with the same weights on one and two trainers', async () => {
  await writeFlashClips(cwd);
  await writeShallowModel(path.join(cwd, 'model'));
  const job = {
    task: 'videoClassification',
    model: { source: 'file:model', input: flashInput },
    data: { source: 'file:flashes.csv', shards: 2 },
    // At this rate, LoRA ties with its initial model.
    train: {
      microBatch: 2,
      optimizer: { adam: { learningRate: 1e-12 } },
      schedule: { preset: 'lp-lora', epochs: 1, headSamples: 12 },
    },
  };
  await writeFile(path.join(cwd, 'job.yaml'), JSON.stringify(job));
  const { stages, samples, test, weightsDigest } = await run(1);
  const allSteps = Math.ceil(Number(samples.train) / 4);
  assert.deepEqual(
    stages.map(({ name, trainSamples, steps, epochs, rolledBack }) => [
      name,
      trainSamples,
      steps / epochs,
      !!rolledBack,
    ]),
    [
      ['head', 12, 3, false],
      ['lora', undefined, allSteps, true],
      ['full-head', samples.train, allSteps, false],
    ],
  );
  assert.equal(test.epoch, stages[2]?.best.epoch);
  const two = await run(2);
  assert.deepEqual([two.weightsDigest, two.stepsReused], [weightsDigest, 0]);
});

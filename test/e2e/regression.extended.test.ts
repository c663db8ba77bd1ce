// Image regression through the CLI: training and prediction.

import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, it } from 'node:test';
import { trainedBy } from '../support/determinism.ts';
import { writeDiscs } from '../support/fixtures/discs.ts';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';
import { aTinyJob, type Fields } from '../support/fixtures/tiny-job.ts';
import { writeTinyModel } from '../support/fixtures/tiny-model.ts';
import { runThaw } from '../support/thaw-process.ts';

const folder = await temporaryFolder({ after });

const job = (train: Fields = {}): string =>
  aTinyJob({
    spec: {
      task: 'regression',
      data: { source: 'file:discs.csv', shards: 4 },
      train: { microBatch: 2, schedule: { stages: [{ name: 'all', trainable: ['**'], epochs: 10 }] }, ...train },
      output: { metric: 'mae' },
    },
  });

before(async () => {
  await writeTinyModel(path.join(folder, 'model'));
  await writeDiscs(folder);
  await writeFile(path.join(folder, 'job.yaml'), job());
});

it('image regression learns the area of a disc, with bitwise identical weights for 1 and 3 trainers', async () => {
  const one = await trainedBy([1, 3], folder);
  const { mae, r2 } = one.test as unknown as Readonly<Record<string, number>>;
  assert.ok((r2 as number) > 0.5, `R² ${r2}, mean error ${mae}`);
  const { stdout } = await runThaw(['predict', 'out-1', 'discs/0001.png', '--json'], { cwd: folder });
  const { value } = JSON.parse(stdout) as { readonly value: number };
  const [, truth] = (await readFile(path.join(folder, 'discs.csv'), 'utf8')).match(/0001\.png,([\d.]+)/) ?? [];
  assert.ok(Math.abs(value - Number(truth)) < 25, `${value}; the disc covers ${truth} %`);
});

for (const [what, train, message] of [
  [
    'a classification loss',
    { loss: { crossEntropy: {} } },
    /spec\.train\.loss\.crossEntropy: found crossEntropy; expected mse, mae, huber/,
  ],
  [
    'class weights',
    { classWeights: { balanced: {} } },
    /spec\.train\.classWeights: found class weights; expected none/,
  ],
] as const) {
  it(`a regression job with ${what} is rejected with an error that names the field`, async () => {
    await writeFile(path.join(folder, 'wrong.yaml'), job(train));
    const { status, stderr } = await runThaw(['validate', 'wrong.yaml'], { cwd: folder });
    assert.equal(status, 1);
    assert.match(stderr, message);
  });
}

it('`thaw validate` rejects a non-numeric regression label if data.maxBadSamples is 0', async () => {
  const csv = await readFile(path.join(folder, 'discs.csv'), 'utf8');
  await writeFile(path.join(folder, 'words.csv'), csv.replace(/0003\.png,.*/, '0003.png,large'));
  await writeFile(path.join(folder, 'words.yaml'), job().replace('discs.csv', 'words.csv'));
  const { status, stderr } = await runThaw(['validate', 'words.yaml', '--set', 'data.maxBadSamples=0'], {
    cwd: folder,
  });
  assert.equal(status, 1);
  assert.match(stderr, /words\.csv:5: found the label "large"; expected a number/);
});

import assert from 'node:assert/strict';
import path from 'node:path';
import { test } from 'node:test';
import { parse, stringify } from 'yaml';
import { temporaryFolder, writeFiles } from '../../test/support/fixtures/temporary-folder.ts';
import { aTinyJob, writeTinyJob } from '../../test/support/fixtures/tiny-job.ts';
import { goldenFile } from '../../test/support/golden.ts';
import { capturedWorld } from '../testing/captured-world.ts';
import { planSweep } from './plan-sweep.ts';

const golden = goldenFile(import.meta.url);

test('the plan for a grid search with successive halving matches the golden file', async (context) => {
  const folder = await temporaryFolder(context);
  await writeTinyJob(folder, { images: { perClass: 20 } });
  const { spec: job } = parse(aTinyJob()) as { readonly spec: object };
  const parameters = { 'train.schedule.stages[1].learningRate': { values: [0.001, 0.002, 0.004] } };
  const spec = { job, parameters, atOnce: 2, halving: { factor: 2 } };
  await writeFiles(folder, { 'rates.yaml': stringify({ kind: 'FineTuneSweep', spec }) });
  const world = capturedWorld({ cwd: folder, cacheDirectory: path.join(folder, 'cache') });
  const { text } = await planSweep(world, 'rates.yaml', { set: [] });
  const lines = text.split('\n');
  // The first stage has three epochs, the other one two. All trials train one of these, and the best one both.
  golden('grid search', lines.slice(0, 7));
});

test('the plan for a Bayesian learning-rate search matches the golden file', async (context) => {
  const folder = await temporaryFolder(context);
  await writeTinyJob(folder, { images: { perClass: 10, classes: ['a', 'b'], size: 8 } });
  const parameters = { 'train.schedule.stages[0].learningRate': { logUniform: { min: 0.001, max: 0.1 } } };
  const spec = { job: 'job.yaml', parameters, trials: 4, atOnce: 1, testAll: true };
  await writeFiles(folder, { 'rates.yaml': stringify({ kind: 'FineTuneSweep', spec }) });
  const world = capturedWorld({ cwd: folder, cacheDirectory: path.join(folder, 'cache') });
  const { text, seconds } = await planSweep(world, 'rates.yaml', { set: [], paceOf: async () => 2 });
  golden('Bayesian search', text.split('\n').slice(1, 5));
  // Each of the four trials takes eight seconds to start at the usual pace, and less than that to train.
  assert.ok(seconds !== null && seconds > 16 && seconds < 32, `${seconds} s`);
});

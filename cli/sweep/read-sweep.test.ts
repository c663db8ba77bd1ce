import assert from 'node:assert/strict';
import path from 'node:path';
import { test } from 'node:test';
import { parseSweep } from '@thaw/sweep/parse-sweep.ts';
import { parse } from 'yaml';
import { temporaryFolder, writeFiles } from '../../test/support/fixtures/temporary-folder.ts';
import { writeImages } from '../../test/support/fixtures/tiny-images.ts';
import { aTinyJob, writeTinyJob } from '../../test/support/fixtures/tiny-job.ts';
import { writeTinyModel } from '../../test/support/fixtures/tiny-model.ts';
import { capturedWorld } from '../testing/captured-world.ts';
import { prepareSweep, readSweepFile } from './read-sweep.ts';
import { aSweepFile, rateField } from './testing/stored-sweep.ts';

test("a sweep resolves model and data paths relative to its job file's folder", async (context) => {
  const cwd = await temporaryFolder(context);
  const [text, job] = [aSweepFile({ job: 'file:../jobs/a.yaml' }), aTinyJob({ spec: { data: { split: undefined } } })];
  await writeFiles(cwd, { 'sweeps/rates.yaml': text, 'jobs/a.yaml': job });
  const world = capturedWorld({ cwd, cacheDirectory: cwd });
  const set = ['train.seed=3'];
  const ofJob = { baseDir: path.join(cwd, 'jobs'), named: { text: job, fileName: 'jobs/a.yaml' }, set };
  assert.deepEqual(await readSweepFile(world, 'sweeps/rates.yaml', { set }), {
    text,
    fileName: 'sweeps/rates.yaml',
    ...ofJob,
  });
  const { text: folds, ...others } = await readSweepFile(world, 'jobs/a.yaml', { set, folds: 3 });
  assert.deepEqual(others, { fileName: 'jobs/a.yaml', ...ofJob });
  assert.equal(parse(folds).kind, 'FineTuneSweep');
  assert.deepEqual(parse(folds).spec, {
    job: 'jobs/a.yaml',
    testAll: true,
    failuresMax: 0,
    parameters: { 'data.split.fold': { values: ['1/3', '2/3', '3/3'] } },
  });
});

test("a sweep with an inline job resolves model and data paths relative to the sweep file's folder", async (context) => {
  const cwd = await temporaryFolder(context);
  const [text, set] = [aSweepFile({ job: parse(aTinyJob()).spec }), ['train.seed=3']];
  await writeFiles(cwd, { 'sweeps/rates.yaml': text });
  const read = await readSweepFile(capturedWorld({ cwd, cacheDirectory: cwd }), 'sweeps/rates.yaml', { set });
  assert.deepEqual(read, { text, fileName: 'sweeps/rates.yaml', baseDir: path.join(cwd, 'sweeps'), named: null, set });
});

test('a sweep reuses no training between trials that differ in seed, head, model or dataset', async (context) => {
  const cwd = await temporaryFolder(context);
  const images = { perClass: 10, classes: ['a', 'b'], size: 8 };
  await writeTinyJob(cwd, { images });
  await writeTinyModel(path.join(cwd, 'other-model'), { seed: 2 });
  await writeImages(path.join(cwd, 'other-images'), { ...images, size: 9 });
  const early = {
    'train.seed': { values: [1, 2] },
    'model.head[1].dense.units': { values: [4, 8] },
    'model.source': { values: ['file:model', 'file:other-model'] },
    'data.source': { values: ['file:images', 'file:other-images'] },
  };
  await writeFiles(cwd, {
    'rates.yaml': aSweepFile({ parameters: { ...early, [rateField]: { values: [0.1, 0.2] } } }),
  });
  const world = capturedWorld({ cwd, cacheDirectory: path.join(cwd, 'cache') });
  const given = await readSweepFile(world, 'rates.yaml', { set: [] });
  const shape = await prepareSweep(world, given, parseSweep(given));
  assert.deepEqual([shape.sharedStages, shape.early], [1, Object.keys(early)]);
});

import assert from 'node:assert/strict';
import path from 'node:path';
import { test } from 'node:test';
import { parse } from 'yaml';
import { temporaryFolder, writeFiles } from '../../../test/support/fixtures/temporary-folder.ts';
import { aTinyJob } from '../../../test/support/fixtures/tiny-job.ts';
import { capturedWorld } from '../testing/captured-world.ts';
import { readSweepFile } from './read-sweep.ts';
import { aSweepFile } from './testing/stored-sweep.ts';

test('the sources of a sweep begin at the folder of its job, also of one that is divided into folds', async (context) => {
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
  assert.deepEqual(parse(folds).spec, {
    ...{ job: 'jobs/a.yaml', testAll: true, failuresMax: 0 },
    parameters: { 'data.split.fold': { values: ['1/3', '2/3', '3/3'] } },
  });
});

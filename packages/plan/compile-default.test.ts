import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { it } from 'node:test';
import { taskWorkload, transformerWorkloads, type Workload, writeWorkload } from '../../test/gpu/workloads.ts';
import { temporaryFolder } from '../../test/support/fixtures/temporary-folder.ts';
import { prepareJob } from './prepare-job.ts';

async function preparer(baseDir: string, workload: Workload) {
  await writeWorkload(baseDir, workload);
  const jobText = await readFile(path.join(baseDir, 'job.yaml'), 'utf8');
  return (...set: string[]) =>
    prepareJob({ jobText, set, fileName: 'job.yaml', baseDir, cacheDirectory: path.join(baseDir, 'cache') });
}

const long = (trainable: string): string =>
  `train.schedule.stages=[{name: long, trainable: ['${trainable}'], steps: 1000000000, microBatch: 256}]`;

it('a GPU job of a transformer compiles by default if it is long, and trainers.compile overrides that', async (context) => {
  const prepare = await preparer(await temporaryFolder(context), transformerWorkloads.vit);
  for (const [compiles, ...set] of [
    [undefined],
    [true, 'trainers.compile=true'],
    [true, long('**')],
    [true, long('**'), 'trainers.replicas=64'],
    [undefined, long('head/**')],
    [undefined, long('**'), 'trainers.compile=false'],
    [undefined, long('**'), 'trainers.gpus=0'],
  ] as const) {
    assert.equal((await prepare(...set)).job.trainers.compile, compiles, set.join(' '));
  }
  const [compiled, uncompiled] = [await prepare(long('**')), await prepare(long('**'), 'trainers.compile=false')];
  assert.equal(compiled.jobDigest, uncompiled.jobDigest);
});

it('a long GPU job of a CNN does not compile by default', async (context) => {
  const prepare = await preparer(await temporaryFolder(context), taskWorkload('imageClassification'));
  assert.equal((await prepare(long('**'))).job.trainers.compile, undefined);
});

import assert from 'node:assert/strict';
import { readFile, rm } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { parseJobFile } from '@thaw/job/parse.ts';
import { aLargeGpuJob } from '@thaw/plan/testing/large-gpu-job.ts';
import { availableGpus } from '@thaw/terminal/command/trainer-gpus.ts';
import { h100, scriptGpus } from '../../test/support/fixtures/scripted-gpus.ts';
import { temporaryFolder } from '../../test/support/fixtures/temporary-folder.ts';
import { writeTinyJob } from '../../test/support/fixtures/tiny-job.ts';
import { goldenFile } from '../../test/support/golden.ts';
import { capturedWorld } from '../testing/captured-world.ts';
import { type InitOptions, initJob } from './init.ts';
import { jobText } from './job-text.ts';
import { decideOnGpus, leavesTrainersOpen } from './several-gpus.ts';

const golden = goldenFile(import.meta.url);

test('thaw init configures several GPUs only if that is estimated to be faster than one GPU', async (context) => {
  const cwd = await temporaryFolder(context);
  await writeTinyJob(cwd, { images: { perClass: 60 } });
  const env = { PATH: await scriptGpus(cwd, [h100, h100]) };
  const written = async (options: InitOptions) => {
    await rm(path.join(cwd, 'images.yaml'), { force: true });
    const world = { ...capturedWorld({ cwd, cacheDirectory: path.join(cwd, 'cache') }), env };
    const { file } = await initJob(world, 'images', options);
    const { trainers, data, train } = parseJobFile(await readFile(file, 'utf8'), file).job.spec;
    return [trainers.gpus, trainers.replicas, data.shards, train.microBatch];
  };
  const tiny = ['model={source: "file:model", input: {preset: unit, size: 256}}'];
  const long = [...tiny, 'train.schedule={stages: [{name: all, trainable: ["**"], epochs: 1000}]}'];
  assert.deepEqual(await written({ set: long }), [1, 2, 2, 64]);
  assert.deepEqual(await written({ set: long, gpus: 1 }), [1, 2, 2, 64]);
  assert.deepEqual(await written({ set: long, gpus: 0 }), [0, 1, undefined, undefined]);
  for (const options of [{ set: tiny }, { set: long, trainers: 1 }, { set: ['model=file:missing'] }])
    assert.deepEqual(await written(options), [1, 1, undefined, undefined]);
});

test('thaw init chooses no more trainers than fit in memory', async (context) => {
  const folder = await temporaryFolder(context);
  await writeTinyJob(folder, { images: { perClass: 12 } });
  const gpus = availableGpus({ PATH: await scriptGpus(folder, [h100, h100, h100, h100]) });
  const replicas = async (memoryBytes: number) =>
    (await decideOnGpus(() => aLargeGpuJob(folder), { gpus, memoryBytes })).settings?.replicas;
  assert.deepEqual([await replicas(1e12), await replicas(2e9)], [4, undefined]);
});

test('thaw init does not choose a GPU count if the user sets the trainer count or batch settings', () => {
  for (const set of ['trainers.replicas=2', 'data.shards=4', 'spec.train.microBatch=8', 'train.localSteps=1'])
    assert.equal(leavesTrainersOpen({ set: [set] }), false, set);
  assert.deepEqual([{ kube: true }, { folds: 3 }, { set: ['train.seed=2'] }].map(leavesTrainersOpen), [
    false,
    false,
    true,
  ]);
});

test('a generated multi-GPU job file stays valid when its optional settings are uncommented', () => {
  const guessed = { task: 'imageClassification', model: 'hf:timm/resnet50.a1_in1k', found: '9 images' } as never;
  const several = {
    replicas: 4,
    batch: { shards: 4, microBatch: 32, localSteps: 16 },
    seconds: 600,
    singleSeconds: 2000,
  };
  const text = jobText(guessed, { dataPath: 'photos', gpus: 1, several });
  golden('a job for four GPUs', text.slice(0, text.indexOf('\n\n')));
  const { train } = parseJobFile(text.replaceAll(/^ {2}# /gm, '  '), 'photos.yaml').job.spec;
  assert.deepEqual(
    [train.localSteps, train.microBatch, train.seed, train.schedule?.preset],
    [16, 32, 1, 'last-blocks'],
  );
});

test('thaw init leaves the batch settings of a multi-GPU job unset if it has no recommendation', () => {
  const guessed = { task: 'imageClassification', model: 'hf:timm/resnet50.a1_in1k', found: '9 images' } as never;
  const several = { replicas: 4, batch: null, seconds: 600, singleSeconds: 2000 };
  const { trainers, data, train } = parseJobFile(jobText(guessed, { dataPath: 'photos', gpus: 1, several }), 'a.yaml')
    .job.spec;
  assert.deepEqual([trainers.replicas, data.shards, train.microBatch], [4, undefined, undefined]);
});

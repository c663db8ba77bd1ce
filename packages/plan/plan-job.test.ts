import assert from 'node:assert/strict';
import path from 'node:path';
import { test } from 'node:test';
import { imageSettingsOf } from '../../test/support/fixtures/image-settings.ts';
import { syntheticFamilies, writeSyntheticModel } from '../../test/support/fixtures/synthetic-family.ts';
import { temporaryFolder, writeFiles } from '../../test/support/fixtures/temporary-folder.ts';
import { tinyClasses, writeImages } from '../../test/support/fixtures/tiny-images.ts';
import { aTinyJob, type Fields, writeTinyJob } from '../../test/support/fixtures/tiny-job.ts';
import { writeTinyModel } from '../../test/support/fixtures/tiny-model.ts';
import { shapeChanges, writeShapes } from '../../test/support/fixtures/tiny-shapes.ts';
import { planJob } from './plan-job.ts';
import { prepareJob } from './prepare-job.ts';

function prepare(baseDir: string, spec: Fields) {
  return prepareJob({
    jobText: aTinyJob({ spec }),
    fileName: 'job.yaml',
    baseDir,
    cacheDirectory: path.join(baseDir, 'cache'),
  });
}

test("the training plan includes the job's trainer, checkpoint and output settings", async (context) => {
  const folder = await temporaryFolder(context);
  await writeTinyJob(folder, { images: { perClass: 3 } });
  const rows = ['train', 'validation', 'test'].flatMap((set, i) =>
    tinyClasses.map((label) => `images/${label}/00${i}.png,${label},${set}`),
  );
  await writeFiles(folder, { 'gaps.csv': ['path,label,split', ...rows, 'gone.png,circle,train'].join('\n') });
  const { plan, missing } = await prepare(folder, {
    data: { source: 'file:gaps.csv', split: undefined, maxBadSamples: 0.5 },
    trainers: { replicas: 3, min: 2 },
    snapshot: { everySeconds: 90 },
    output: { weights: 'last', calibrate: 'temperature' },
  });
  assert.deepEqual([plan.trainersMin, plan.replicas, plan.trainersMax, plan.snapshotSeconds], [2, 3, 4, 90]);
  assert.deepEqual([plan.weights, plan.calibrate], ['last', 'temperature']);
  assert.deepEqual([plan.maxBadSamples, plan.missingSamples, missing], [0.5, 1, ['gone.png']]);
});

test("the model that is evaluated on the previous task includes the job's LoRA adapters", async (context) => {
  const folder = await temporaryFolder(context);
  await writeTinyJob(folder, { images: { perClass: 10 } });
  await writeImages(path.join(folder, 'old'), { classes: ['0', '4'], perClass: 1 });
  const { graph, previousGraph } = await prepare(folder, {
    retention: { source: 'file:old' },
    model: { adapters: { rank: 2 } },
    train: { schedule: { stages: [{ name: 'adapters', trainable: ['head/**', 'adapters'], epochs: 1 }] } },
  });
  assert.ok(graph.adapters);
  assert.deepEqual(previousGraph?.adapters, graph.adapters);
});

test('an object detection job without an input size derives the size from its training images', async (context) => {
  const folder = await temporaryFolder(context);
  await writeTinyModel(path.join(folder, 'model'));
  await writeShapes(folder, 10);
  const { job } = await prepare(folder, { ...shapeChanges('objectDetection'), model: { head: undefined } });
  const { width, height } = imageSettingsOf(job);
  assert.deepEqual([width, height], [448, 336]);
});

test("the training plan includes a stage's optimizerState, onEnter and onWorse options", async (context) => {
  const folder = await temporaryFolder(context);
  await writeTinyJob(folder, { images: { perClass: 10 } });
  const rules = { optimizerState: 'reset', onEnter: 'restoreBest', onWorse: 'rollback' };
  const stages = [
    { name: 'head', trainable: ['head/**'], epochs: 1 },
    { name: 'blocks', trainable: ['head/**', 'ranked(2)'], epochs: 1, ...rules },
  ];
  const prepared = await prepare(folder, { train: { schedule: { stages } } });
  const { job, graph, manifest, plan } = prepared;
  const { optimizerState, onEnter, onWorse, ranked } = plan.stages[1] ?? {};
  assert.deepEqual({ optimizerState, onEnter, onWorse, ranked }, { ...rules, ranked: 2 });
  assert.deepEqual([plan.dataDigest, plan.calibrate], [manifest.digest, undefined]);

  const planWith = (changes: object) =>
    planJob({ ...prepared, model: { graph, source: prepared }, data: prepared, ...changes } as never, []);
  const digests = ['a', 'b'].map(
    (stampsDigest) => planWith({ data: { ...prepared, manifest: { ...manifest, stampsDigest } } }).dataDigest,
  );
  assert.equal(new Set([plan.dataDigest, ...digests]).size, 3, 'files identified by their stamps may have changed');
  assert.equal(planWith({ job: { ...job, task: 'imageTagging' } }).calibrate, 'thresholds');
  await assert.rejects(prepare(folder, { output: { formats: ['gguf'] } }), {
    code: 'NotSupported',
    message: /^job\.yaml:\d+:\d+: spec\.output\.formats: .*gguf .*language model/,
  });
});

test("preparing a job records the model's PyTorch module names, which adapter export needs", async (context) => {
  const folder = await temporaryFolder(context);
  await writeTinyJob(folder, { images: { perClass: 10 } });
  await writeSyntheticModel(path.join(folder, 'net'), syntheticFamilies.ConvNeXt);
  const { torchModules } = await prepare(folder, { model: { source: 'file:net', input: undefined, head: undefined } });
  assert.deepEqual(torchModules?.get('predictions'), { name: 'classifier' });
});

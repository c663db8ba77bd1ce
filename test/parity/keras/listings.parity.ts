// Trains the examples taken from the guides' code listings in Keras and with `thaw run` on two trainers: 100 full-batch
// steps from the same weights on the same decoded pixels. Every step's loss and the weight updates must agree. Run it
// with `npm run test:parity`; it downloads Keras and the examples' packages and takes minutes, so `npm test` excludes
// it. Images are smaller than in the examples to save time.

import assert from 'node:assert/strict';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import { cacheDirectory } from '@thaw/common/environment/cache-directory.ts';
import { readFloatTensors, writeSafetensors } from '@thaw/common/tensors/safetensors.ts';
import type { Tensor, Weights } from '@thaw/common/tensors/tensor.ts';
import { prepareJob } from '@thaw/plan/prepare-job.ts';
import type { PreparedJob } from '@thaw/plan/prepared-job.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { parse, stringify } from 'yaml';
import { repositoryRoot } from '../../../packages/setup/locations.mjs';
import { pixelsOf } from '../../support/digits-job.ts';
import { imageSettingsOf } from '../../support/fixtures/image-settings.ts';
import { temporaryFolder } from '../../support/fixtures/temporary-folder.ts';
import { pythonWith } from '../../support/python.ts';
import { relativeDistance } from '../../support/tensor-distance.ts';
import { thawOutput } from '../../support/thaw-process.ts';
import { balancedCsv, trainedLosses } from './full-batch.ts';

const steps = 100;
const lossTolerance = 1e-3;
/** Tolerance for the weights, relative to the norm of Keras' total update. */
const weightTolerance = 0.01;
const imageSize = 64;
const shards = 4;
const microBatch = 16;
/** Full batch: every step uses all samples of every shard. */
const trainSamples = shards * microBatch;

const python = await pythonWith(['tensorflow-cpu==2.21.0', 'keras==3.15.1', 'safetensors==0.8.0']);
if (typeof python === 'string') throw new Error(python);

for (const { example, hidden } of [
  { example: 'vgg16', hidden: 0 },
  { example: 'skin-lesions', hidden: 128 },
]) {
  const folder = await temporaryFolder({ after });
  describe(`training examples/${example}.yaml`, () => {
    let losses: readonly number[] = [];
    let start: Weights = new Map();
    let end: Weights = new Map();

    before(async () => {
      const jobText = stringify(await fullBatchJob(example, folder));
      await writeFile(path.join(folder, 'job.yaml'), jobText);
      const cache = cacheDirectory(process.env);
      const prepared = await prepareJob({ jobText, fileName: 'job.yaml', baseDir: folder, cacheDirectory: cache });
      start = prepared.weights;
      await writeForKeras(prepared, { folder, hidden });
      await thawOutput(['run', 'job.yaml', '--trainers', '2', '--out', 'out'], { cwd: folder });
      const files = resultFiles(path.join(folder, 'out'));
      losses = await trainedLosses(folder);
      end = readFloatTensors(await readFile(files.safetensors), 'model.safetensors');
      await python.run(path.join(import.meta.dirname, 'listings.py'), [path.join(folder, 'request.json'), folder]);
    });

    it(`gives the same loss in Thaw as in Keras at each of ${steps} steps, within ${lossTolerance}`, async (context) => {
      const keras = JSON.parse(await readFile(path.join(folder, 'losses.json'), 'utf8')) as number[];
      assert.equal(losses.length, steps);
      assert.equal(keras.length, steps);
      const apart = losses.map((loss, step) => Math.abs(loss / (keras[step] as number) - 1));
      context.diagnostic(`loss ${losses[0]} to ${losses.at(-1)}; at most ${Math.max(...apart).toExponential(1)} apart`);
      assert.ok((losses.at(-1) as number) < (losses[0] as number) / 2, 'the loss hardly fell');
      assert.ok(Math.max(...apart) <= lossTolerance, `${apart}`);
    });

    it(`gives the same weight updates in Thaw as in Keras, within a relative error of ${weightTolerance}`, async (context) => {
      const keras = readFloatTensors(await readFile(path.join(folder, 'end.safetensors')), 'end.safetensors');
      const names = [...keras.keys()].sort();
      assert.deepEqual(names, [...start.keys()].filter((name) => name.startsWith('head/')).sort());
      const distance = relativeDistance(wayOf(end, start, names), wayOf(keras, start, names));
      context.diagnostic(`weights ${distance.toExponential(1)} apart`);
      assert.ok(distance <= weightTolerance, `${distance}`);
    });
  });
}

/** The example with a few small images, all in one batch. */
async function fullBatchJob(example: string, folder: string): Promise<unknown> {
  const text = await readFile(path.join(repositoryRoot, 'examples', `${example}.yaml`), 'utf8');
  const job = parse(text) as {
    spec: {
      model: { input: { size: number } };
      data: { source: string; split: unknown; shards: number };
      train: { microBatch: number; schedule: { stages: { epochs: number }[] } };
    };
  };
  const { model, data, train } = job.spec;
  await writeFile(path.join(folder, 'pictures.csv'), await balancedCsv(data.source, trainSamples));
  model.input.size = imageSize;
  Object.assign(data, { source: 'file:pictures.csv', split: {}, shards });
  train.microBatch = microBatch;
  for (const stage of train.schedule.stages) stage.epochs = steps;
  return job;
}

async function writeForKeras(
  prepared: PreparedJob,
  { folder, hidden }: { readonly folder: string; readonly hidden: number },
): Promise<void> {
  const { job, manifest, weights } = prepared;
  const { labels } = manifest.sets.train;
  assert.equal(labels.length, trainSamples);
  const { height, width } = imageSettingsOf(job);
  const pixels = new Float32Array(trainSamples * height * width * 3);
  const loader = pixelsOf(prepared);
  const block = 32;
  for (let first = 0; first < trainSamples; first += block) {
    const refs = Array.from({ length: block }, (_, i) => ({ set: 'train', index: first + i, view: 0 }) as const);
    pixels.set((await loader.loadBlock(refs)).input, first * height * width * 3);
  }
  const batch: Map<string, Tensor | { shape: number[]; data: Int32Array }> = new Map([
    ['pixels', { shape: [trainSamples, height, width, 3], data: pixels }],
    ['labels', { shape: [trainSamples], data: Int32Array.from(labels) }],
  ]);
  const { optimizer } = job.stages[0] as { optimizer: { learningRate?: number } };
  const learningRate = job.stages[0]?.learningRate ?? optimizer.learningRate;
  await mkdir(folder, { recursive: true });
  const request = { classes: manifest.classes.length, hidden, steps, learningRate };
  await writeFile(path.join(folder, 'request.json'), JSON.stringify(request));
  await writeFile(path.join(folder, 'start.safetensors'), writeSafetensors(weights));
  await writeFile(path.join(folder, 'batch.safetensors'), writeSafetensors(batch));
}

/** End minus start, all tensors in one vector. */
function wayOf(end: Weights, start: Weights, names: readonly string[]): Float32Array {
  const parts = names.map((name) => {
    const [to, from] = [end.get(name)?.data, start.get(name)?.data];
    if (!to || !from) throw new Error(`${name} is missing`);
    return to.map((value, i) => value - (from[i] as number));
  });
  const way = new Float32Array(parts.reduce((sum, { length }) => sum + length, 0));
  let at = 0;
  for (const part of parts) {
    way.set(part, at);
    at += part.length;
  }
  return way;
}

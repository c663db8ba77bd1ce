// Trains an image regression in Keras and with `thaw run` on two trainers: 60 full-batch steps of the same pretrained
// ResNet-18 and new head, on images with known targets. Every step's loss and the exported model's predictions must
// agree. Run it with `npm run test:parity`; it downloads Keras and the model, and takes minutes.

import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, it } from 'node:test';
import { cacheDirectory } from '@thaw/common/environment/cache-directory.ts';
import { writeSafetensors } from '@thaw/common/tensors/safetensors.ts';
import { modelOutput } from '@thaw/graph/model-output.ts';
import { writeKerasArchive } from '@thaw/models/keras/write-archive.ts';
import { prepareJob } from '@thaw/plan/prepare-job.ts';
import type { PreparedJob } from '@thaw/plan/prepared-job.ts';
import { pixelsOf } from '../../support/digits-job.ts';
import { writeDiscs } from '../../support/fixtures/discs.ts';
import { temporaryFolder } from '../../support/fixtures/temporary-folder.ts';
import { pythonWith } from '../../support/python.ts';
import { thawOutput } from '../../support/thaw-process.ts';
import { trainedLosses } from './full-batch.ts';

const steps = 60;
const learningRate = 0.01;
const lossTolerance = 1e-3;
const trainSamples = 64;
const size = 64;

const jobText = `
apiVersion: thaw.dev/v1alpha1
kind: FineTuneJob
metadata: {name: discs}
spec:
  task: regression
  model: {source: 'hf:timm/resnet18.a1_in1k', input: {size: ${size}}}
  data: {source: 'file:sets.csv', shards: 4}
  train:
    microBatch: 16
    optimizer: {adam: {learningRate: ${learningRate}}}
    schedule: {stages: [{name: head, trainable: [head/**], epochs: ${steps}}]}
  output: {weights: last, formats: [keras]}
`;

interface Keras {
  readonly losses: readonly number[];
  /** Predictions of Thaw's exported model on the training images. */
  readonly answers: readonly number[];
}

const python = await pythonWith(['tensorflow-cpu==2.21.0', 'keras==3.15.1', 'safetensors==0.8.0']);
if (typeof python === 'string') throw new Error(python);

const folder = await temporaryFolder({ after });
let prepared: PreparedJob;
let keras: Keras;

before(async () => {
  const [, ...rows] = (await readFile(await writeDiscs(folder, { count: trainSamples + 16, size }), 'utf8'))
    .trim()
    .split('\n');
  const setOf = (row: number): string => (row < trainSamples ? 'train' : row % 2 === 0 ? 'validation' : 'test');
  await writeFile(
    path.join(folder, 'sets.csv'),
    ['path,label,split', ...rows.map((row, i) => `${row},${setOf(i)}`)].join('\n'),
  );
  await writeFile(path.join(folder, 'job.yaml'), jobText);
  const cache = cacheDirectory(process.env);
  prepared = await prepareJob({ jobText, fileName: 'job.yaml', baseDir: folder, cacheDirectory: cache });
  await writeForKeras();
  await thawOutput(['run', 'job.yaml', '--trainers', '2', '--out', 'out'], { cwd: folder });
  keras = JSON.parse(await python.run(path.join(import.meta.dirname, 'regression.py'), [folder])) as Keras;
});

async function writeForKeras(): Promise<void> {
  const { job, graph, weights, manifest } = prepared;
  const { scale, mean, std } = job.model.preprocessing as { scale: number; mean: number[]; std: number[] };
  const pixels = new Float32Array(trainSamples * size * size * 3);
  const source = pixelsOf(prepared);
  for (let first = 0; first < trainSamples; first += 32) {
    const refs = Array.from({ length: 32 }, (_, i) => ({ set: 'train', index: first + i, view: 0 }) as const);
    pixels.set((await source.loadBlock(refs)).input, first * size * size * 3);
  }
  const batch = new Map([
    ['pixels', { shape: [trainSamples, size, size, 3], data: pixels }],
    ['labels', { shape: [trainSamples], data: Float32Array.from(manifest.sets.train.labels) }],
  ]);
  await writeFile(path.join(folder, 'batch.safetensors'), writeSafetensors(batch));
  const unit = modelOutput(graph).scale.scale;
  await writeFile(path.join(folder, 'request.json'), JSON.stringify({ steps, learningRate, unit, scale, mean, std }));
  await writeKerasArchive(path.join(folder, 'start.keras'), { graph, weights, metadata: {} as never }, new Date(0));
}

it(`regression training matches Keras' loss in each of ${steps} steps, within ${lossTolerance}`, async (context) => {
  const losses = await trainedLosses(folder);
  const apart = losses.map((loss, step) => Math.abs(loss / (keras.losses[step] as number) - 1));
  context.diagnostic(`loss ${losses[0]} to ${losses.at(-1)}; at most ${Math.max(...apart).toExponential(1)} apart`);
  assert.equal(losses.length, steps);
  assert.ok((losses.at(-1) as number) < 0.1, 'hardly anything was learnt');
  assert.ok(Math.max(...apart) <= lossTolerance, `${apart}`);
});

it('a regression model exported to Keras predicts values in the original unit of the labels', (context) => {
  const labels = [...prepared.manifest.sets.train.labels];
  const error =
    keras.answers.reduce((sum, answer, i) => sum + Math.abs(answer - (labels[i] as number)), 0) / trainSamples;
  context.diagnostic(`mean error ${error.toFixed(2)} of labels from ${Math.min(...labels)} to ${Math.max(...labels)}`);
  assert.ok(error < 5, `${error}`);
});

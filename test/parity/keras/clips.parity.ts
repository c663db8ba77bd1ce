// Trains the guides' video example (inflated frozen ResNet50, pooling, 256 units, softmax) in Keras and with `thaw run`
// on two trainers: full-batch Adam steps from the same weights on the same decoded clips. Keras loads Thaw's export, so
// the comparison is end to end. Part of `npm run test:parity`.

import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, it } from 'node:test';
import * as tf from '@tensorflow/tfjs-core';
import { cacheDirectory } from '@thaw/common/environment/cache-directory.ts';
import { blockSize } from '@thaw/graph/block-size.ts';
import { writeKerasArchive } from '@thaw/models/keras/write-archive.ts';
import { prepareJob } from '@thaw/plan/prepare-job.ts';
import type { PreparedJob } from '@thaw/plan/prepared-job.ts';
import { modalityOf } from '@thaw/tasks/tasks.ts';
import { createRowSource } from '@thaw/training/data/row-source.ts';
import '@tensorflow/tfjs-backend-cpu';
import { temporaryFolder } from '../../support/fixtures/temporary-folder.ts';
import { kerasPython } from '../../support/keras.ts';
import { thawOutput } from '../../support/thaw-process.ts';
import { balancedCsv, trainedLosses } from './full-batch.ts';

const steps = 60;
const lossTolerance = 1e-3;
const shards = 4;
const microBatch = 15;
/** Full batch: every step uses all samples of every shard. */
const trainSamples = shards * microBatch;

const jobText = `
apiVersion: thaw.dev/v1alpha1
kind: FineTuneJob
metadata: {name: clips}
spec:
  task: videoClassification
  model:
    source: hf:timm/resnet50.a1_in1k
    input: {size: 112, frames: 16}
    head: [{globalAveragePooling: {}}, {dense: {units: 256, activation: relu}}]
  data: {source: file:clips.csv, shards: ${shards}}
  train:
    microBatch: ${microBatch}
    optimizer: {adam: {learningRate: 1e-3}}
    schedule: {stages: [{name: head, trainable: [head/**], epochs: ${steps}}]}
  output: {weights: last}
`;

const python = await kerasPython();
if (typeof python === 'string') throw new Error(python);
const folder = await temporaryFolder({ after });

it(`the video example matches Keras' loss in each of ${steps} steps, within ${lossTolerance}`, async (context) => {
  await writeFile(path.join(folder, 'clips.csv'), await balancedCsv('example:camera-moves', trainSamples));
  await writeFile(path.join(folder, 'job.yaml'), jobText);
  const cache = cacheDirectory(process.env);
  const prepared = await prepareJob({ jobText, fileName: 'job.yaml', baseDir: folder, cacheDirectory: cache });
  const { graph, weights, manifest } = prepared;
  await writeKerasArchive(path.join(folder, 'start.keras'), { graph, weights, metadata: {} }, new Date(0));
  await writeFile(path.join(folder, 'clips.bin'), await decoded(prepared));
  await writeFile(
    path.join(folder, 'request.json'),
    JSON.stringify({ steps, labels: [...manifest.sets.train.labels] }),
  );
  await thawOutput(['run', 'job.yaml', '--trainers', '2', '--out', 'out'], { cwd: folder });
  const losses = await trainedLosses(folder);
  const expected = JSON.parse(await python.run(path.join(import.meta.dirname, 'clips.py'), [folder])) as number[];
  assert.deepEqual([losses.length, expected.length], [steps, steps]);
  const apart = Math.max(...losses.map((loss, step) => Math.abs(loss / (expected[step] as number) - 1)));
  context.diagnostic(`loss ${losses[0]} to ${losses.at(-1)}; at most ${apart.toExponential(1)} apart`);
  assert.ok((losses.at(-1) as number) < (losses[0] as number) / 2, 'hardly anything was learnt');
  assert.ok(apart <= lossTolerance, `${apart}`);
});

/** The training set as float32 model inputs. */
async function decoded({ job, manifest, dataRoot }: PreparedJob): Promise<Float32Array> {
  const modality = modalityOf(job.task);
  const settings = job.model.preprocessing;
  const rows = createRowSource({
    manifest,
    root: dataRoot,
    reader: await modality.open({ settings, augment: [] }),
    seed: job.train.seed,
    blockSize,
    onBad(samples) {
      throw new Error(samples.map(({ id, reason }) => `${id}: ${reason}`).join('\n'));
    },
  });
  await tf.setBackend('cpu');
  const toInput = modality.toInput(settings);
  const floats = modality.inputShape(settings).reduce((product, size) => product * size, 1);
  const clips = new Float32Array(trainSamples * floats);
  for (let first = 0; first < trainSamples; first += blockSize) {
    const count = Math.min(blockSize, trainSamples - first);
    const refs = Array.from({ length: count }, (_, i) => ({ set: 'train', index: first + i, view: 0 }) as const);
    const { input } = await rows.loadBlock(refs);
    const values = tf.tidy(() => toInput(tf, input).dataSync() as Float32Array);
    clips.set(values.subarray(0, count * floats), first * floats);
  }
  return clips;
}

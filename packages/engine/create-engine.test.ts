import assert from 'node:assert/strict';
import { before, test } from 'node:test';
import * as tf from '@tensorflow/tfjs-core';
import type { Weights } from '@thaw/common/tensors/tensor.ts';
import { assertNear } from '@thaw/common/testing/assert-near.ts';
import { partitionFor } from '@thaw/graph/stages/partition.ts';
import { layerChain } from '@thaw/graph/testing/layer-chain.ts';
import type { ToInput } from '@thaw/tasks/modalities/modality.ts';
import { plainCrossEntropy } from '@thaw/tasks/objectives/classification/losses.ts';
import sharp from 'sharp';
import { createEngine } from './create-engine.ts';
import type { Engine, EngineModel } from './engine.ts';

let engine: Engine;

before(async () => {
  engine = await createEngine({ kind: 'cpu', threads: 1, gpus: 0 });
});

test('the cpu engine rejects a request for a GPU', async () => {
  await assert.rejects(createEngine({ kind: 'cpu', threads: 1, gpus: 1 }), { name: 'ThawError(EngineUnavailable)' });
});

for (const [what, options, message] of [
  ['a GPU', { gpus: 1 }, /"wasm" .*gpus: 0$/],
  ['two threads', { threads: 2 }, /"wasm" .*trainers\.threads 2$/],
] as const) {
  test(`the wasm engine rejects a request for ${what}`, async () => {
    const wanted = createEngine({ kind: 'wasm', threads: 1, gpus: 0, ...options });
    await assert.rejects(wanted, { name: 'ThawError(EngineUnavailable)', message });
  });
}

test("the wasm engine's fingerprint includes its backend and the CPU architecture", async () => {
  const { engineClass } = await createEngine({ kind: 'wasm', threads: 1, gpus: 0 });
  const { version, ...rest } = engineClass;
  assert.match(version, /^tfjs-backend-wasm \d\S*, node \d\S*, sharp \d\S*, libvips \d\S*$/);
  assert.deepEqual(rest, {
    engine: 'wasm',
    device: 'CPU',
    cpuFeatures: `wasm simd ${process.arch}`,
    threads: 1,
    gpu: '',
  });
  await tf.setBackend('cpu');
});

test("an engine's fingerprint includes the Node.js and image decoder versions", () => {
  const { version } = engine.engineClass;
  assert.match(version, /^tfjs-backend-cpu \d\S*, node \d\S*, sharp \d\S*, libvips \d\S*$/);
  assert.ok(
    version.endsWith(`node ${process.versions.node}, sharp ${sharp.versions.sharp}, libvips ${sharp.versions.vips}`),
  );
});

/** Normalizes one number and adds a bias. */
const networkWith = (activation: string) =>
  layerChain(
    [1],
    ['norm', 'BatchNormalization', { axis: -1, epsilon: 1, center: true, scale: true }],
    ['output', 'Dense', { units: 1, activation }],
  );
const graph = networkWith('linear');
const scalars = (values: Readonly<Record<string, number>>): Weights =>
  new Map(
    Object.entries(values).map(([name, value]) => {
      return [`backbone/${name}`, { shape: name.endsWith('kernel') ? [1, 1] : [1], data: Float32Array.of(value) }];
    }),
  );
/** With these weights, the model doubles its input and subtracts 7. */
const weights = scalars({
  'norm/gamma': 4,
  'norm/beta': 0,
  'norm/moving_mean': 0,
  'norm/moving_variance': 3,
  'output/kernel': 1,
  'output/bias': -7,
});
const toInput: ToInput = (ops, rows) => ops.tensor(Float32Array.from(rows), [1, 1]);
const trainable = ['backbone/output/bias'];

/** The features of the input 3 from a stage program and a prefix program, and the model's output. */
function computed(model: EngineModel): number[] {
  const sizes = { seed: 1, blockSize: 1, microBatch: 1 };
  const stage = model.stageProgram({ trainable, ...sizes, task: 'imageClassification', loss: plainCrossEntropy });
  const pass = model.prefixProgram({ from: null, targets: [partitionFor(model.graph, trainable)], blockSize: 1 });
  const features = stage.features(Uint8Array.of(3));
  const found = [features, ...pass.run(Uint8Array.of(3)), stage.outputs(features)].flatMap((values) => [...values]);
  for (const program of [stage, pass]) program.dispose();
  return found;
}

test("a model's outputs reflect every update of its weights", () => {
  const before = engine.memory();
  const model = engine.loadModel(graph, weights, toInput);
  assertNear(computed(model), [6, 6, -1]);
  assert.ok(engine.memory().bytes >= before.bytes + 4 * weights.size);
  model.writeWeights(scalars({ 'output/bias': 1 }));
  assertNear(computed(model), [6, 6, 7]);
  model.writeWeights(scalars({ 'norm/gamma': 6 }));
  assertNear(computed(model), [9, 9, 10]);
  model.dispose();
  assert.deepEqual(engine.memory(), before);
});

test('a loaded model can run with another activation or input preprocessing without reloading its weights', () => {
  const model = engine.loadModel(graph, weights, toInput);
  const halved: ToInput = (ops, rows) =>
    ops.tensor(
      Float32Array.from(rows, (byte) => byte / 2),
      [1, 1],
    );
  assertNear(computed(model), [6, 6, -1]);
  assertNear(computed(model.onGraph(networkWith('relu'))), [6, 6, 0]);
  assertNear(computed(model.onGraph(networkWith('linear'), halved)), [3, 3, -4]);
  model.dispose();
});

test('weights are copied when written to or read from the engine', () => {
  const model = engine.loadModel(graph, weights, toInput);
  const written = scalars({ 'output/bias': 5 });
  model.writeWeights(written);
  for (const { data } of [...written.values(), ...model.readWeights(trainable).values()]) data.fill(0);
  assert.deepEqual(model.readWeights(trainable), scalars({ 'output/bias': 5 }));
  model.dispose();
});

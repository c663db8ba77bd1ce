// Checks the trainer's assumptions about a stage's program: features depend only on their sample, the cache boundary is
// minimal, and no tensors leak.

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { createEngine } from '@thaw/engine/create-engine.ts';
import type { Engine, EngineModel, StageProgram } from '@thaw/engine/engine.ts';
import { blockSize } from '@thaw/graph/block-size.ts';
import { selectTrainable } from '@thaw/graph/stages/select.ts';
import { imageInput } from '@thaw/tasks/modalities/images/to-input.ts';
import { plainCrossEntropy } from '@thaw/tasks/objectives/classification/losses.ts';
import { randomPixels, randomWeights, smallGraph, smallPreprocessing } from '@thaw/training/testing/small-model.ts';
import { digitsJob, pixelsOf } from '../support/digits-job.ts';
import { imageSettingsOf } from '../support/fixtures/image-settings.ts';
import { skipWithoutTensorflow } from '../support/tensorflow.ts';

const skip = await skipWithoutTensorflow();
const microBatch = 16;

describe('the frozen layers of a pretrained MobileNetV2', { skip }, () => {
  it('compute the same features for a sample regardless of the other samples in its batch', async () => {
    const prepared = await digitsJob();
    const { graph, weights, job, stages } = prepared;
    const engine = await createEngine({ kind: 'tensorflow', threads: 1, gpus: 0 });
    const model = engine.loadModel(graph, weights, imageInput(imageSettingsOf(job)));
    const indices = Array.from({ length: blockSize }, (_, i) => i);
    const { input: pixels } = await pixelsOf(prepared).loadBlock(
      indices.map((index) => ({ set: 'train', index, view: 0 })),
    );
    const found = stages.map(({ trainable }) => {
      const names = trainable.map(({ name }) => name);
      const program = model.stageProgram({
        trainable: names,
        seed: 1,
        blockSize,
        microBatch,
        task: 'imageClassification',
        loss: plainCrossEntropy,
      });
      assertAlone(program, pixels);
      const { boundary, boundaryFloats } = program.partition;
      program.dispose();
      return { boundary, boundaryFloats };
    });
    model.dispose();
    assert.deepEqual(found, [
      { boundary: ['head/global_average_pooling'], boundaryFloats: 1280 },
      { boundary: ['backbone/block_15_add'], boundaryFloats: 3 * 3 * 160 },
    ]);
  });
});

/** The features of every sample in order, reversed, among copies of its neighbor, and with black neighbors. */
function assertAlone(program: StageProgram, pixels: Uint8Array): void {
  const expected = rowsOf(program.features(pixels));
  const images = rowsOf(pixels);
  assert.ok(new Set(expected.map((row) => row.join())).size === blockSize, 'samples have equal features');
  const reversed = rowsOf(program.features(Buffer.concat([...images].reverse()))).reverse();
  assert.deepEqual(reversed, expected);
  const place = 13;
  for (const neighbour of [images[1] as Uint8Array, new Uint8Array(images[0]?.length ?? 0)]) {
    const block = images.map((_, row) => (row === place ? (images[5] as Uint8Array) : neighbour));
    assert.deepEqual(rowsOf(program.features(Buffer.concat(block)))[place], expected[5]);
  }
}

function rowsOf<T extends Uint8Array | Float32Array>(block: T): T[] {
  const size = block.length / blockSize;
  return Array.from({ length: blockSize }, (_, row) => block.slice(row * size, (row + 1) * size) as T);
}

for (const kind of ['cpu', 'wasm', 'tensorflow'] as const) {
  describe(`the number of live tensors on the ${kind} engine`, { skip: kind === 'tensorflow' && skip }, () => {
    it('stays constant across training steps and returns to its initial value when the model is disposed', async () => {
      const engine = await createEngine({ kind, threads: 1, gpus: 0 });
      const before = engine.memory().tensors;
      const graph = smallGraph();
      const model = engine.loadModel(graph, randomWeights(graph), imageInput(smallPreprocessing));
      const loaded = engine.memory().tensors;
      assertOwnMemory(model);
      for (const select of [['head/**'], ['head/**', 'last(1)'], ['**']]) {
        const trainable = selectTrainable(graph, select).tensors.map(({ name }) => name);
        const program = model.stageProgram({
          trainable,
          seed: 1,
          blockSize,
          microBatch,
          task: 'imageClassification',
          loss: plainCrossEntropy,
        });
        assertSteady(engine, model, program);
        program.dispose();
        model.writeWeights(randomWeights(graph));
        assert.equal(engine.memory().tensors, loaded, `after the stage of ${select}`);
      }
      model.dispose();
      assert.equal(engine.memory().tensors, before);
    });
  });
}

function assertOwnMemory(model: EngineModel): void {
  const before = model.readWeights([...randomWeights(model.graph).keys()]);
  for (let round = 0; round < 8; round++) {
    // Of all lengths, and at other addresses each time.
    const written = new Map([...before].map(([name, { shape, data }]) => [name, { shape, data: data.slice() }]));
    model.writeWeights(written);
    for (const { data } of written.values()) data.fill(7);
    assert.deepEqual(model.readWeights([...before.keys()]), before);
  }
}

function assertSteady(engine: Engine, model: EngineModel, program: StageProgram): void {
  const gradientSteps = engine.engineClass.engine === 'cpu' ? 2 : 50; // plain JavaScript is slow
  const { partition, layout } = program;
  const ids = Array.from({ length: blockSize }, (_, i) => `sample ${i}`);
  const pixels = Buffer.concat(ids.map(randomPixels));
  // The weights of the prefix are folded when it first runs.
  program.features(pixels);
  const open = engine.memory().tensors;
  const features = program.features(pixels);
  program.outputs(features);
  const batch = {
    features: features.subarray(0, microBatch * partition.boundaryFloats),
    labels: new Float32Array(microBatch),
    weights: new Float32Array(microBatch).fill(1),
    sampleIds: ids.slice(0, microBatch),
    epoch: 0,
  };
  for (let step = 0; step < gradientSteps; step++) {
    program.gradients(batch);
    model.writeWeights(model.readWeights(layout.entries.map(({ name }) => name)));
    assert.equal(engine.memory().tensors, open, `after step ${step}`);
  }
}

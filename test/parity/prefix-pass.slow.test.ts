// Checks the feature cache's assumptions on a real model and engine: one pass over the pixels gives the cache
// boundaries of several stages, and continuing from a shallower boundary to a deeper one is bitwise identical.

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { createEngine } from '@thaw/engine/create-engine.ts';
import { blockSize } from '@thaw/graph/block-size.ts';
import type { Partition } from '@thaw/graph/graph.ts';
import { stageCuts, upcomingBoundaries } from '@thaw/graph/stages/feature-levels.ts';
import { selectTrainable } from '@thaw/graph/stages/select.ts';
import { imageInput } from '@thaw/tasks/modalities/images/to-input.ts';
import { plainCrossEntropy } from '@thaw/tasks/objectives/classification/losses.ts';
import { digitsJob, pixelsOf } from '../support/digits-job.ts';
import { imageSettingsOf } from '../support/fixtures/image-settings.ts';
import { skipWithoutTensorflow } from '../support/tensorflow.ts';

const selections = [['head/**'], ['head/**', 'last(1)'], ['head/**', 'last(2)'], ['head/**', 'last(5)']];

describe('a single feature extraction pass for all stages of a MobileNetV2', {
  skip: await skipWithoutTensorflow(),
}, () => {
  it('gives features bitwise identical to those from a separate pass for each stage', async () => {
    const prepared = await digitsJob();
    const { graph, weights, job } = prepared;
    const engine = await createEngine({ kind: 'tensorflow', threads: 1, gpus: 0 });
    const model = engine.loadModel(graph, weights, imageInput(imageSettingsOf(job)));
    const refs = Array.from({ length: blockSize }, (_, index) => ({ set: 'train', index, view: 0 }) as const);
    const { input: pixels } = await pixelsOf(prepared).loadBlock(refs);
    const own = selections.map((select) => {
      const trainable = selectTrainable(graph, select).tensors.map(({ name }) => name);
      const program = model.stageProgram({
        trainable,
        seed: 1,
        blockSize,
        microBatch: 16,
        task: 'imageClassification',
        loss: plainCrossEntropy,
      });
      const features = program.features(pixels);
      program.dispose();
      return { partition: program.partition, features };
    });
    const cuts = stageCuts(
      graph,
      selections.map((select) => ({ select, batchNorm: 'frozen' })),
    );
    const targets = [own[0]?.partition as Partition, ...upcomingBoundaries(cuts, 0)];
    assert.equal(targets.length, selections.length);
    assert.ok(model.canPass({ from: null, targets }));
    const pass = model.prefixProgram({ from: null, targets, blockSize });
    for (const [i, found] of pass.run(pixels).entries()) {
      assert.deepEqual(found, own[i]?.features, targets[i]?.boundary.join());
    }
    pass.dispose();
    for (const [i, { partition, features }] of own.entries()) {
      const deeper = own.slice(0, i);
      if (deeper.length === 0) continue;
      const between = { from: partition, targets: deeper.map((one) => one.partition), blockSize };
      assert.ok(model.canPass(between));
      const continued = model.prefixProgram(between);
      const rows = new Uint8Array(features.buffer, features.byteOffset, features.byteLength);
      assert.deepEqual(
        continued.run(rows),
        deeper.map((one) => one.features),
      );
      continued.dispose();
    }
    model.dispose();
  });
});

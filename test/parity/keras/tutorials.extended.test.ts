// Models saved as in the Keras tutorials, with augmentation layers and preprocess_input operations, match Keras'
// predictions on raw pixels.

import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import * as tf from '@tensorflow/tfjs-core';
import type { Tensor } from '@thaw/common/tensors/tensor.ts';
import { compile, execute } from '@thaw/engine/model/execute.ts';
import type { ModelSource } from '@thaw/models/sources/model-source.ts';
import { openModelSource } from '@thaw/models/sources/open-model-source.ts';
import { temporaryFolder } from '../../support/fixtures/temporary-folder.ts';
import { kerasPython } from '../../support/keras.ts';
import { skipWithoutTensorflow } from '../../support/tensorflow.ts';

const tolerance = 1e-4;

interface Said {
  readonly pixels: readonly number[];
  readonly shape: readonly number[];
  /** Keras' predictions by model name, one row per image. */
  readonly answers: Readonly<Record<string, readonly (readonly number[])[]>>;
}

const python = await kerasPython();
const skip = (typeof python === 'string' && python) || (await skipWithoutTensorflow());

const folder = await temporaryFolder({ after });
let said: Said = { pixels: [], shape: [], answers: {} };
before(async () => {
  if (skip || typeof python === 'string') return;
  await python.run(path.join(import.meta.dirname, 'tutorials.py'), [folder]);
  said = JSON.parse(await readFile(path.join(folder, 'answers.json'), 'utf8')) as Said;
});

function answersOf({ graph, weights }: ModelSource): Float32Array {
  const value = (name: string): tf.Tensor => {
    const { data, shape } = weights.get(name) as Tensor;
    return tf.tensor(data, [...shape]);
  };
  const layers = graph.layers.map((layer) => layer.path).filter((layer) => layer !== graph.input);
  return tf.tidy(() => {
    const pixels = tf.tensor([...said.pixels], [...said.shape]);
    const run = { value, mask: null, inference: true };
    const outputs = execute(compile(graph, layers, [graph.output]), new Map([[graph.input, pixels]]), run);
    return outputs.get(graph.output)?.dataSync() as Float32Array;
  });
}

describe('a model built and saved the way Keras tutorials do it', { skip }, () => {
  for (const name of [
    ...['mobilenet_v2', 'resnet50', 'vgg16', 'densenet', 'efficientnet', 'xception'],
    ...['from-scratch', 'computed'],
  ]) {
    it(`gives the same predictions in Thaw as in Keras: ${name}`, async () => {
      const source = await openModelSource(`file:${name}.keras`, { baseDirectory: folder });
      const expected = (said.answers[name] ?? []).flat();
      const found = answersOf(source);
      assert.equal(found.length, expected.length);
      assert.ok(Math.max(...expected) - Math.min(...expected) > 0.1, 'the answers differ');
      const apart = Math.max(...expected.map((one, i) => Math.abs(one - (found[i] as number))));
      assert.ok(apart <= tolerance * Math.max(1, ...expected.map(Math.abs)), `${apart} apart`);
      const isVaried = name !== 'computed';
      assert.equal(/random_flip\S*, \S*random_rotation\S*, \S*random_zoom/.test(String(source.warnings)), isVaried);
    });
  }
});

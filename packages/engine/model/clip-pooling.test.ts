// The head search scores features that a function pools, and the chosen model must compute the same ones.

import assert from 'node:assert/strict';
import { before, it } from 'node:test';
import * as tf from '@tensorflow/tfjs-core';
import { elementsOf } from '@thaw/common/tensors/tensor.ts';
import { graphVersion } from '@thaw/graph/graph.ts';
import { addClipPooling, clipPoolings, poolClip, pooledWidth } from '@thaw/graph/head-search/clip-pooling.ts';
import { addLayer } from '@thaw/graph/infer.ts';
import type { Layer } from '@thaw/graph/layers/layer.ts';
import { createEngine } from '../create-engine.ts';
import { compile, execute } from './execute.ts';

before(() => createEngine({ kind: 'cpu', threads: 1, gpus: 0 }));

it('motion pooling subtracts successive time steps', () => {
  assert.deepEqual([...poolClip(Float32Array.of(1, 3, 4, 6, 0, 0), [6, 1, 1, 1], 'motion')], [3, -5]);
});

for (const pooling of clipPoolings) {
  it(`the layers of ${pooling} pooling compute the features that the search scores`, () => {
    for (const shape of [
      [12, 2, 2, 3],
      [6, 4, 3, 2],
      [2, 1, 1, 5],
    ]) {
      const layers = new Map<string, Layer>();
      const input = addLayer(layers, {
        path: 'in',
        kind: 'InputLayer',
        config: { batch_input_shape: [null, ...shape] },
        inputs: [],
      });
      const output = addClipPooling(layers, input, { path: 'head/pooling', pooling });
      const operations = compile(
        { version: graphVersion, layers: [...layers.values()], input: 'in', output },
        [...layers.keys()],
        [output],
      );
      const features = Float32Array.from({ length: elementsOf(shape) }, (_, i) => Math.sin(i * i));
      const run = () =>
        execute(operations, new Map([['in', tf.tensor(features, [1, ...shape])]]), { value: assert.fail, mask: null });
      const found = tf.tidy(() => [...(run().get(output)?.dataSync() ?? [])]);
      const expected = poolClip(features, shape, pooling);
      assert.deepEqual([found.length, pooledWidth(shape, pooling)], [expected.length, expected.length]);
      assert.ok(
        found.every((value, i) => Math.abs(value - (expected[i] as number)) < 1e-6),
        `shape ${shape}`,
      );
    }
  });
}

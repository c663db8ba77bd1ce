import assert from 'node:assert/strict';
import { before, test } from 'node:test';
import * as tf from '@tensorflow/tfjs-core';
import { layerChain } from '@thaw/graph/testing/layer-chain.ts';
import { inKerasLayers } from './in-keras-layers.ts';
import '@tensorflow/tfjs-backend-cpu';
import { chain } from '../../../test/support/layer-cases.ts';
import { caseValues, layerOutput } from '../../../test/support/layer-gradients.ts';
import { relativeDistance } from '../../../test/support/tensor-distance.ts';

test('Keras export moves replicate padding out of a Conv3D layer', () => {
  const settings = { filters: 2, kernel_size: 3, padding: 'same' };
  const graph = layerChain(
    [4, 4, 4, 2],
    ['edge', 'Conv3D', { ...settings, time_padding: 'edge' }],
    ['zeros', 'Conv3D', settings],
  );
  const { layers } = inKerasLayers(graph);
  assert.deepEqual(
    layers.slice(-2).map(({ path, config }) => `${path} ${config.padding}`),
    ['backbone/edge valid', 'backbone/zeros same'],
  );
});

before(() => tf.setBackend('cpu'));

test('a Conv3D with replicate padding gives the same outputs after conversion to standard Keras layers', () => {
  const conv = { filters: 3, kernel_size: 3, time_padding: 'edge' };
  const configs = [
    conv,
    { ...conv, padding: 'same' },
    { ...conv, kernel_size: [4, 1, 2], strides: [2, 1, 1], padding: 'same' },
    { ...conv, dilation_rate: [2, 1, 1] },
  ];
  for (const config of configs) {
    const one = chain(JSON.stringify(config), [['Conv3D', config]], [5, 6, 4, 2]);
    const graph = inKerasLayers(one.graph);
    assert.ok(graph.layers.every((layer) => layer.config.time_padding === undefined));
    const values = caseValues(one);
    const [found, expected] = [layerOutput({ ...one, graph }, values), layerOutput(one, values)];
    assert.ok(relativeDistance(found.get('output') ?? [], expected.get('output') ?? []) < 1e-6, one.name);
  }
  const plain = chain('x', [['Conv3D', { filters: 3, kernel_size: 3 }]], [5, 6, 4, 2]).graph;
  assert.equal(inKerasLayers(plain), plain);
});

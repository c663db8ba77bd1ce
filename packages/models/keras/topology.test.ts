import assert from 'node:assert/strict';
import { test } from 'node:test';
import { functional, kerasInput, kerasLayer } from '../../../test/support/fixtures/keras-topology.ts';
import { readLayersModel } from './layers-model.ts';
import { keras3Topology, legacyTopology } from './topology.ts';

const { graph } = readLayersModel(
  functional([
    kerasInput([4]),
    kerasLayer('LeakyReLU', 'leaky', ['input'], { alpha: 0.25 }),
    kerasLayer('Activation', 'silu', ['leaky'], { activation: 'silu' }),
    kerasLayer('Add', 'sum', ['silu', 'input']),
  ]),
  { prefix: 'x' },
);

test('an exported Keras 2 config names the LeakyReLU slope "alpha" and SiLU "swish"', () => {
  const [input, leaky, silu, sum] = Object(legacyTopology(graph)).config.layers;
  assert.deepEqual([input.config.batch_input_shape, input.inbound_nodes], [[null, 4], []]);
  assert.deepEqual([leaky.config.alpha, silu.config.activation], [0.25, 'swish']);
  assert.deepEqual(sum.inbound_nodes, [['x_silu', 'x_input'].map((name) => [name, 0, 0, {}])]);
});

test('an exported Keras 3 config uses Keras 3 field names, such as negative_slope and batch_shape', () => {
  const [input, leaky, silu, sum] = Object(keras3Topology(graph)).config.layers;
  const tensor = (name: string) => ({
    class_name: '__keras_tensor__',
    config: { shape: [null, 4], dtype: 'float32', keras_history: [name, 0, 0] },
  });
  assert.deepEqual([input.config.batch_shape, input.inbound_nodes], [[null, 4], []]);
  assert.deepEqual(leaky.config, { name: 'x_leaky', dtype: 'float32', negative_slope: 0.25 });
  assert.deepEqual(silu, {
    module: 'keras.layers',
    class_name: 'Activation',
    name: 'x_silu',
    config: { name: 'x_silu', dtype: 'float32', activation: 'silu' },
    registered_name: null,
    inbound_nodes: [{ args: [tensor('x_leaky')], kwargs: {} }],
  });
  assert.deepEqual(sum.inbound_nodes, [{ args: [[tensor('x_silu'), tensor('x_input')]], kwargs: {} }]);
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { largeTensor } from '@thaw/common/tensors/large-tensor.ts';
import { chain, type Step } from '../../../test/support/layer-cases.ts';
import { caseValues } from '../../../test/support/layer-gradients.ts';
import { writeLayersModel } from './write-layers-model.ts';

/** Returns the model.json entry of one layer. Its input is a vector unless `input` gives another shape. */
function written(step: Step, input = [2]) {
  const one = chain('x', [step], input);
  const { modelTopology, weightsManifest } = Object(writeLayersModel(one.graph, caseValues(one).weights, {}).modelJson);
  const { class_name: kind, config } = modelTopology.model_config.config.layers[1];
  const { name: _, ...settings } = config;
  return [kind, settings, weightsManifest[0].weights.map(({ name }: { name: string }) => name)];
}

test('layers that TensorFlow.js lacks are written as equivalent supported layers', () => {
  assert.deepEqual(written(['Flatten']), ['Activation', { activation: 'linear' }, []]);
  assert.deepEqual(written(['Flatten'], [2, 2]), ['Flatten', {}, []]);
  assert.deepEqual(written(['Activation', { activation: 'silu' }]), ['Activation', { activation: 'swish' }, []]);
  assert.deepEqual(written(['Normalization', { axis: -1, mean: [1, -6], variance: [4, 16] }]), [
    'Rescaling',
    { scale: [0.5, 0.25], offset: [-0.5, 1.5] },
    [],
  ]);
  assert.deepEqual(written(['Normalization', { axis: -1 }]), [
    'BatchNormalization',
    { axis: -1, epsilon: 0, scale: false, center: false },
    ['x_layer0/moving_mean', 'x_layer0/moving_variance'],
  ]);
});

test('a tfjs export stores the weights in the order of its manifest', () => {
  const numbers = Float32Array.of(9, 1, 2, 3);
  const weights = new Map([
    ['x/layer0/bias', { shape: [1], data: numbers.subarray(3) }],
    ['x/layer0/kernel', { shape: [2, 1], data: numbers.subarray(1, 3) }],
  ]);
  const { modelJson, weightPieces } = writeLayersModel(chain('x', [['Dense', { units: 1 }]], [2]).graph, weights, {
    cut: 'a',
  });
  const { modelTopology, ...rest } = Object(modelJson);
  const specs = [
    { name: 'x_layer0/kernel', shape: [2, 1], dtype: 'float32' },
    { name: 'x_layer0/bias', shape: [1], dtype: 'float32' },
  ];
  assert.deepEqual(rest, {
    format: 'layers-model',
    generatedBy: 'thaw',
    convertedBy: null,
    userDefinedMetadata: { cut: 'a' },
    weightsManifest: [{ paths: ['weights.bin'], weights: specs }],
  });
  assert.deepEqual([...new Float32Array(new Uint8Array(Buffer.concat([...weightPieces])).buffer)], [1, 2, 3]);
  const {
    layers: [input, dense],
    input_layers,
    output_layers,
  } = modelTopology.model_config.config;
  assert.deepEqual([input.inbound_nodes, dense.inbound_nodes], [[], [[['x_input', 0, 0, {}]]]]);
  assert.deepEqual([input_layers, output_layers], [[['x_input', 0, 0]], [['x_layer0', 0, 0]]]);
});

test('a tfjs export reads weight tensors lazily, one at a time', () => {
  const weights = new Map([
    ['x/layer0/kernel', { shape: [2, 1], data: Float32Array.of(1, 2) }],
    ['x/layer0/bias', largeTensor([1], { type: 'F32' }, () => assert.fail('it is asked too early'))],
  ]);
  const [first] = writeLayersModel(chain('x', [['Dense', { units: 1 }]], [2]).graph, weights, {}).weightPieces;
  assert.equal(first?.length, 8);
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readLayersModel } from '@thaw/models/keras/layers-model.ts';
import {
  convolution,
  functional,
  type KerasLayer,
  kerasInput,
  kerasLayer,
} from '../../../test/support/fixtures/keras-topology.ts';
import { tinyGraph } from '../../../test/support/fixtures/tiny-graph.ts';
import type { Graph } from '../graph.ts';
import { type ChainedLayer, layerChain } from '../testing/layer-chain.ts';
import { blocksOf } from './blocks.ts';

const blocks = (...layers: KerasLayer[]): string[] =>
  blocksOf(readLayersModel(functional([kerasInput(), ...layers]), { prefix: 'backbone' }).graph).map(
    ({ name, layers: paths }) => `${name}: ${paths.map((path) => path.replace('backbone/', '')).join(' ')}`,
  );

const normalisation = (name: string, from: string): KerasLayer => kerasLayer('BatchNormalization', name, [from]);

test('adjacent layers with the same name prefix, such as block1_ in VGG, form one block', () => {
  assert.deepEqual(
    blocks(
      convolution('block1_conv1', ['input']),
      convolution('block1_conv2', ['block1_conv1']),
      kerasLayer('MaxPooling2D', 'block1_pool', ['block1_conv2']),
      convolution('block2_conv1', ['block1_pool']),
      kerasLayer('Flatten', 'flatten', ['block2_conv1']),
      kerasLayer('Dense', 'fc1', ['flatten'], { units: 3 }),
      kerasLayer('Dense', 'fc2', ['fc1'], { units: 3 }),
    ),
    ['block1: block1_conv1 block1_conv2', 'block2: block2_conv1', 'fc1: fc1', 'fc2: fc2'],
  );
});

test('parallel branches stay in one block', () => {
  assert.deepEqual(
    blocks(
      convolution('stem', ['input']),
      convolution('left', ['stem']),
      convolution('right', ['stem']),
      kerasLayer('Add', 'sum', ['left', 'right']),
      convolution('last', ['sum']),
    ),
    ['stem: stem', 'left: left right', 'last: last'],
  );
});

test('a normalization layer belongs to the block of the preceding layer', () => {
  assert.deepEqual(
    blocks(
      convolution('a', ['input']),
      normalisation('a_norm', 'a'),
      kerasLayer('ReLU', 'a_relu', ['a_norm']),
      convolution('b', ['a_relu']),
    ),
    ['a: a a_norm', 'b: b'],
  );
});

test('non-adjacent layers with the same name stem form separate blocks', () => {
  assert.deepEqual(
    blocks(convolution('block1_a', ['input']), convolution('other', ['block1_a']), convolution('block1_b', ['other'])),
    ['block1: block1_a', 'other: other', 'block1: block1_b'],
  );
});

test('the head belongs to no block', () => {
  assert.deepEqual(
    blocksOf(tinyGraph()).map(({ name }) => name),
    ['block1', 'block2', 'block3'],
  );
});

test('layers whose outputs are concatenated, as in DenseNet, form one block', () => {
  assert.deepEqual(
    blocks(
      convolution('a', ['input'], 4, { block: 'stem' }),
      convolution('b', ['a'], 4, { block: 'features.dense1.layer1' }),
      convolution('c', ['b'], 4, { block: 'features.dense1.layer2' }),
      kerasLayer('Concatenate', 'all', ['a', 'b', 'c']),
    ),
    ['stem: a', 'features.dense1: b c'],
  );
});

test('a skip connection from the model input does not merge backbone blocks', () => {
  assert.deepEqual(
    blocks(
      convolution('a', ['input']),
      convolution('b', ['a']),
      convolution('c', ['b']),
      normalisation('c_norm', 'c'),
      kerasLayer('Add', 'sum', ['b', 'c_norm']),
      kerasLayer('Concatenate', 'all', ['sum', 'input']),
    ),
    ['a: a', 'b: b', 'c: c c_norm'],
  );
});

test('layers bypassed by one skip connection form one block, named after their common parent module', () => {
  assert.deepEqual(
    blocks(
      convolution('a', ['input']),
      convolution('b', ['a'], 4, { block: 'dense.layer1' }),
      convolution('c', ['b'], 4, { block: 'dense.layer1' }),
      convolution('d', ['c'], 4, { block: 'dense.layer2' }),
      kerasLayer('Add', 'sum', ['a', 'd']),
    ),
    ['a: a', 'dense: b c d'],
  );
});

const namesOf = (graph: Graph): string[] => blocksOf(graph).map(({ name }) => name);
const dense = (name: string): ChainedLayer => [name, 'Dense', { units: 2 }];

test('block names are derived from MobileNet, EfficientNet and ResNet layer names, such as block_16', () => {
  const names = ['block_16_expand', 'block_16_project', 'block2a_se', 'block2b_se', 'conv2_block1_1', 'conv3_block1_1'];
  assert.deepEqual(namesOf(layerChain([2], ...names.map(dense))), [
    'block_16',
    'block2a',
    'block2b',
    'conv2_block1',
    'conv3_block1',
  ]);
});

test('a layer that only scales or shifts joins the preceding block', () => {
  const graph = layerChain([2], dense('a'), dense('b'));
  const endingIn = (kind: string) => {
    const layers = graph.layers.map((layer) => (layer.path === graph.output ? { ...layer, kind } : layer));
    return blocksOf({ ...graph, layers });
  };
  for (const kind of ['LayerNormalization', 'RMSNormalization', 'Scale', 'Table', 'Arithmetic']) {
    assert.deepEqual(endingIn(kind), [{ name: 'a', layers: ['backbone/a', 'backbone/b'] }], kind);
  }
  assert.deepEqual(endingIn('Normalization'), [{ name: 'a', layers: ['backbone/a'] }]);
});

test('passing token IDs to an attention layer does not count as a skip connection when forming blocks', () => {
  const graph = layerChain(
    [2, 4],
    ['row', 'TakeRow'],
    ['tokens', 'Embedding', { input_dim: 9, output_dim: 2 }],
    dense('a'),
  );
  const inputs = [graph.output, graph.output, graph.output, 'backbone/row'];
  const attention = { path: 'backbone/look', kind: 'Attention', config: {}, inputs, weights: [], outputShape: [4, 2] };
  assert.deepEqual(namesOf({ ...graph, layers: [...graph.layers, attention] }), ['tokens', 'a']);
});

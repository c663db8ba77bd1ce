import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  convolution,
  functional,
  type KerasLayer,
  kerasInput,
  kerasLayer,
} from '../../../test/support/fixtures/keras-topology.ts';
import { tinyModel, tinyModelCut } from '../../../test/support/fixtures/tiny-model.ts';
import { readLayersModel } from '../keras/layers-model.ts';
import { classifierCut } from './classifier-cut.ts';

const cutOf = (topology: unknown): string => classifierCut(readLayersModel(topology, { prefix: 'backbone' }).graph);

/** A chain on an input of 8 x 8, each layer reading the one before. */
function chain(...layers: readonly (readonly [kind: string, name: string, config?: object])[]): KerasLayer {
  const names = ['input', ...layers.map(([, name]) => name)];
  return functional([
    kerasInput(),
    ...layers.map(([kind, name, config], i) => kerasLayer(kind, name, [names[i] as string], config)),
  ]);
}

const conv = { filters: 4, kernel_size: [3, 3], padding: 'same' };
const classifier = { units: 10, activation: 'softmax' };

const clipConv = { filters: 4, kernel_size: [3, 3, 3], padding: 'same' };

const cases: readonly (readonly [what: string, topology: unknown, cut: string])[] = [
  [
    'VGG: flatten and three dense layers',
    chain(
      ['Conv2D', 'block5_conv3', conv],
      ['MaxPooling2D', 'block5_pool'],
      ['Flatten', 'flatten'],
      ['Dense', 'fc1', { units: 7 }],
      ['Dense', 'predictions', classifier],
    ),
    'block5_pool',
  ],
  [
    'video: global 3D pooling',
    functional([
      kerasInput([4, 8, 8, 3]),
      kerasLayer('Conv3D', 'conv5b', ['input'], clipConv),
      kerasLayer('GlobalAveragePooling3D', 'pool', ['conv5b']),
      kerasLayer('Dense', 'predictions', ['pool'], classifier),
    ]),
    'conv5b',
  ],
  [
    'ResNet: global pooling and one dense layer',
    chain(['Conv2D', 'conv', conv], ['GlobalAveragePooling2D', 'avg_pool'], ['Dense', 'predictions', classifier]),
    'conv',
  ],
  [
    'MobileNet: a convolution of the pooled features',
    chain(
      ['Conv2D', 'conv_pw_13', conv],
      ['GlobalAveragePooling2D', 'pool'],
      ['Reshape', 'reshape_1', { target_shape: [1, 1, 4] }],
      ['Dropout', 'dropout', { rate: 0.001 }],
      ['Conv2D', 'conv_preds', { filters: 10, kernel_size: [1, 1] }],
      ['Reshape', 'reshape_2', { target_shape: [10] }],
      ['Activation', 'predictions', { activation: 'softmax' }],
    ),
    'conv_pw_13',
  ],
  [
    'MobileNetV3: pooling that keeps its dimensions',
    chain(
      ['Conv2D', 'conv', conv],
      ['GlobalAveragePooling2D', 'pool', { keepdims: true }],
      ['Conv2D', 'conv_2', { filters: 6, kernel_size: [1, 1], activation: 'relu' }],
      ['Conv2D', 'logits', { filters: 10, kernel_size: [1, 1] }],
      ['Flatten', 'flatten'],
      ['Activation', 'predictions', { activation: 'softmax' }],
    ),
    'conv',
  ],
  [
    'a 1 x 1 feature map that is not from pooling belongs to the backbone',
    chain(['Conv2D', 'conv', { filters: 4, kernel_size: [8, 8] }], ['Flatten', 'flat'], ['Dense', 'out', classifier]),
    'conv',
  ],
  ['no classifier at all', functional([kerasInput(), convolution('conv', ['input'])]), 'conv'],
  [
    'pooled features reshaped back into a feature map',
    chain(
      ['GlobalAveragePooling2D', 'pool'],
      ['Reshape', 'row', { target_shape: [1, 3, 1] }],
      ['Conv2D', 'conv', conv],
    ),
    'conv',
  ],
  [
    'Inception: a pooling window that covers the feature map',
    chain(['Conv2D', 'conv', conv], ['AveragePooling2D', 'pool', { pool_size: [8, 8] }], ['Flatten', 'flat']),
    'conv',
  ],
  [
    'concatenated average and max pooling',
    functional([
      kerasInput(),
      kerasLayer('GlobalAveragePooling2D', 'mean', ['input']),
      kerasLayer('GlobalMaxPooling2D', 'largest', ['input']),
      kerasLayer('Concatenate', 'both', ['mean', 'largest']),
      kerasLayer('Dense', 'predictions', ['both'], classifier),
    ]),
    'both',
  ],
  ['the tiny model', (tinyModel().modelJson as { modelTopology: unknown }).modelTopology, tinyModelCut],
];

for (const [what, topology, cut] of cases) {
  test(`by default a new head is attached after the layer "${cut}" (${what})`, () =>
    assert.equal(cutOf(topology), cut));
}

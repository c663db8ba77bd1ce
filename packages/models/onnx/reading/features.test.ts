import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type ChainedLayer, layerChain } from '@thaw/graph/testing/layer-chain.ts';
import { withFeatures } from './features.ts';

const conv = (name: string, kernel_size = 1): ChainedLayer => [name, 'Conv2D', { filters: 4, kernel_size }];
const reshape = (name: string, ...target_shape: number[]): ChainedLayer => [name, 'Reshape', { target_shape }];
const mean: ChainedLayer = ['mean', 'GlobalAveragePooling2D'];
const dense: ChainedLayer = ['fc', 'Dense', { units: 5 }];

const networks: readonly (readonly [what: string, cut: string, ...layers: ChainedLayer[]])[] = [
  ['the feature map before global pooling', 'map', conv('map'), mean, dense],
  ['a 1 x 1 feature map', 'map', conv('map', 2), reshape('flat', 4), dense],
  ['a flattened feature map', 'flat', conv('map'), reshape('flat', 16), dense],
  [
    'a flattened feature map, despite earlier global pooling',
    'flat',
    conv('map'),
    mean,
    reshape('again', 2, 2, 1),
    reshape('flat', 4),
    dense,
  ],
  ['the input of a convolution named classifier', 'map', conv('map'), conv('classifier.1'), mean],
  ['the input of a convolution before a softmax', 'map', conv('map'), conv('last'), mean, ['softmax', 'Softmax']],
  ['normalized logits', 'norm', conv('map'), mean, dense, ['norm', 'LayerNormalization'], ['softmax', 'Softmax']],
  ['the last convolution if it is not named classifier', 'last', conv('map'), conv('last'), mean],
  [
    'the output if the model ends with a normalization',
    'norm',
    conv('map'),
    mean,
    dense,
    ['norm', 'LayerNormalization'],
  ],
  [
    'the normalized feature map before pooling and classifier',
    'norm',
    conv('map'),
    ['norm', 'LayerNormalization'],
    mean,
    dense,
  ],
  ['the feature map before a classifier with a softmax', 'map', conv('map'), mean, dense, ['softmax', 'Softmax']],
  [
    'the output if it is wider than the last linear layer',
    'wide',
    conv('map'),
    mean,
    dense,
    reshape('pixel', 1, 1, 5),
    ['wide', 'ZeroPadding2D', { padding: 1 }],
  ],
];

for (const [what, cut, ...layers] of networks) {
  test(`on an imported ONNX model, a new head is attached to ${what}`, () =>
    assert.equal(withFeatures(layerChain([2, 2, 3], ...layers)).defaultCut, cut));
}

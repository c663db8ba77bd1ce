import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type ChainedLayer, layerChain } from '@thaw/common/testing/layer-chain.ts';
import { withFeatures } from './features.ts';

const conv = (name: string, kernel_size = 1): ChainedLayer => [name, 'Conv2D', { filters: 4, kernel_size }];
const reshape = (name: string, ...target_shape: number[]): ChainedLayer => [name, 'Reshape', { target_shape }];
const mean: ChainedLayer = ['mean', 'GlobalAveragePooling2D'];
const dense: ChainedLayer = ['fc', 'Dense', { units: 5 }];

const networks: readonly (readonly [what: string, cut: string, ...layers: ChainedLayer[]])[] = [
  ['the map that is averaged', 'map', conv('map'), mean, dense],
  ['a map of one pixel', 'map', conv('map', 2), reshape('flat', 4), dense],
  ['a flattened map', 'flat', conv('map'), reshape('flat', 16), dense],
  [
    'a flattened map after an earlier mean',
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
  ['the last convolution of any other name', 'last', conv('map'), conv('last'), mean],
  ['the output, where that is normalized', 'norm', conv('map'), mean, dense, ['norm', 'LayerNormalization']],
  [
    'the map before a classifier that reads a normalization',
    'norm',
    conv('map'),
    ['norm', 'LayerNormalization'],
    mean,
    dense,
  ],
  ['the map before a classifier with a softmax', 'map', conv('map'), mean, dense, ['softmax', 'Softmax']],
  [
    'the output, where that is wider than the last linear layer',
    'wide',
    conv('map'),
    mean,
    dense,
    reshape('pixel', 1, 1, 5),
    ['wide', 'ZeroPadding2D', { padding: 1 }],
  ],
];

for (const [what, cut, ...layers] of networks) {
  test(`a new head is attached to ${what}`, () =>
    assert.equal(withFeatures(layerChain([2, 2, 3], ...layers)).defaultCut, cut));
}

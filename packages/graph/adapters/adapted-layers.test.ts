import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Layer } from '../layers/layer.ts';
import { type ChainedLayer, layerChain } from '../testing/layer-chain.ts';
import { adaptersFor, canBeAdapted, defaultAdaptedLayers } from './adapted-layers.ts';

const aLayer = (kind: string, config = {}, path = 'backbone/a'): Layer => {
  return { path, kind, config, inputs: [], weights: [], outputShape: [] };
};

test("by default, adapters target a transformer's query and value layers, or a CNN's whole backbone", () => {
  const ofTransformers = ['backbone/block_*_query', 'backbone/block_*_value'];
  assert.deepEqual(
    ['Attention', 'WindowAttention', 'Conv2D'].map((kind) =>
      defaultAdaptedLayers({ layers: [aLayer('Dense'), aLayer(kind)] }),
    ),
    [ofTransformers, ofTransformers, ['backbone/**']],
  );
});

test("only the backbone's Dense layers and ungrouped convolutions can have an adapter", () => {
  const able = [aLayer('Dense'), aLayer('Conv2D'), aLayer('Conv3D', { groups: 1 })];
  const others = [aLayer('Conv2D', { groups: 2 }), aLayer('DepthwiseConv2D'), aLayer('Dense', {}, 'head/dense')];
  assert.deepEqual([...able, ...others].filter(canBeAdapted), able);
});

test("a convolution's adapter rank is limited by the smaller dimension of its flattened kernel", () => {
  const graph = layerChain(
    [4, 4, 2],
    ['wide', 'Conv2D', { filters: 10, kernel_size: [3, 1] }],
    ['narrow', 'Conv2D', { filters: 4, kernel_size: [1, 1] }],
  );
  const adapters = (rank: number, ...layers: string[]) => adaptersFor(graph, { rank, alpha: 12, layers });
  assert.deepEqual(
    adapters(4, 'narrow', 'wide').map(({ layer }) => layer),
    ['backbone/wide', 'backbone/narrow'],
  );
  assert.deepEqual(adapters(6, '**'), [{ layer: 'backbone/wide', rank: 6, scale: 2 }]);
  assert.throws(() => adapters(7, '**'), { message: /^found 7; .*at most 6, .* backbone\/wide$/ });
});

test('an adapter glob that matches nothing is rejected with three suggested layer names', () => {
  const dense = ['first', 'second', 'third', 'fourth', 'fifth'].map(
    (name): ChainedLayer => [name, 'Dense', { units: 2 }],
  );
  for (const [pattern, message] of [
    ['firsd', /include backbone\/first, \S+, \S+$/],
    ['z'.repeat(40), /include backbone\/third, backbone\/fourth, backbone\/fifth$/],
  ] as const) {
    assert.throws(() => adaptersFor(layerChain([2], ...dense), { rank: 1, alpha: 1, layers: [pattern] }), { message });
  }
});

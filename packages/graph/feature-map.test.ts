import assert from 'node:assert/strict';
import { test } from 'node:test';
import { architectureOf } from '@thaw/models/builtin/architectures.ts';
import { dinov2 } from '@thaw/models/transformers/families/dinov2.ts';
import { imageGraph } from '@thaw/models/transformers/image-graph.ts';
import { findFeatureMap } from './feature-map.ts';
import type { Graph } from './graph.ts';
import { layerChain } from './testing/layer-chain.ts';

function shapeAt({ graph, cut }: { readonly graph: Graph; readonly cut: string }): readonly number[] {
  return graph.layers.find(({ path }) => path === `backbone/${cut}`)?.outputShape ?? [];
}

test('for dense prediction, a CNN backbone is cut at its last feature map with the requested stride', () => {
  for (const [name, height, width, grid] of [
    ['resnet50', 336, 448, '21,28,1024'],
    ['vgg16', 320, 320, '20,20,512'],
    ['mobilenetV2', 224, 224, '14,14,576'],
  ] as const) {
    const graph = architectureOf(name)?.build({ height, width }) as Graph;
    const until = (graph.layers.at(-1)?.path ?? '').replace('backbone/', '');
    const end = findFeatureMap(graph, { stride: 16, until });
    assert.ok(end && !end.isOfTokens);
    assert.equal(shapeAt(end).join(), grid, `${name}: ${end.cut}`);
  }
});

test('a dense prediction head reads its feature map from no later than the configured last backbone layer', () => {
  const graph = architectureOf('resnet50')?.build({ height: 224, width: 224 }) as Graph;
  const end = findFeatureMap(graph, { stride: 16, until: 'conv3_block4_out' });
  assert.equal(end?.cut, 'conv3_block4_out');
});

test("a vision transformer's patch tokens are reshaped into a 2D feature map", () => {
  const facts = { family: dinov2, blocks: 1, heads: 2, width: 8, inner: 16, patch: 14, epsilon: 1e-6, labels: [] };
  const end = findFeatureMap(imageGraph(facts as never, { height: 42, width: 70 }), { stride: 16, until: 'features' });
  assert.ok(end?.isOfTokens);
  assert.equal(shapeAt(end).join(), '3,5,8');
  const cropping = end.graph.layers.find(({ kind }) => kind === 'Cropping2D')?.config.cropping;
  assert.deepEqual(
    cropping,
    [
      [1, 0],
      [0, 0],
    ],
    'the class token comes first',
  );
});

test('a text model has no spatial feature map', () => {
  assert.equal(
    findFeatureMap({ version: 1, layers: [], input: '', output: '' } as never, { stride: 16, until: '' }),
    null,
  );
});

test("the backbone's feature map must have the requested stride in both height and width", () => {
  for (const [kind, config, cut] of [
    ['LayerNormalization', {}, 'last'],
    ['MaxPooling2D', { pool_size: [2, 1] }, 'fine'],
    ['MaxPooling2D', { pool_size: [1, 2] }, 'fine'],
    ['ZeroPadding2D', { padding: 1 }, 'fine'],
    ['Reshape', { target_shape: [4, 6] }, 'fine'],
  ] as const) {
    const graph = layerChain([20, 36, 3], ['fine', 'MaxPooling2D', { pool_size: [8, 8] }], ['last', kind, config]);
    assert.deepEqual(findFeatureMap(graph, { stride: 8, until: 'last' }), { graph, cut, isOfTokens: false }, kind);
  }
});

test("a vision transformer's feature map comes from the last normalization layer that outputs all patches", () => {
  const graph = layerChain(
    [4, 6, 3],
    ['patches', 'Conv2D', { filters: 5, kernel_size: 2, strides: 2 }],
    ['tokens', 'Reshape', { target_shape: [6, 5] }],
    ['first', 'LayerNormalization'],
    ['last', 'LayerNormalization'],
    ['same', 'Dense', { units: 5 }],
    ['narrow', 'Dense', { units: 4 }],
    ['of_narrow', 'LayerNormalization'],
    ['wide', 'Dense', { units: 10 }],
    ['one', 'TakeToken'],
    ['few', 'Reshape', { target_shape: [2, 5] }],
    ['of_few', 'LayerNormalization'],
  );
  const end = findFeatureMap(graph, { stride: 16, until: 'of_few' });
  assert.ok(end);
  assert.deepEqual([end.graph.layers[graph.layers.length]?.inputs, shapeAt(end)], [['backbone/last'], [2, 3, 5]]);
});

test("a text model's token features come from its last normalization layer", () => {
  const tokens = ['tokens', 'Embedding', { input_dim: 9, output_dim: 2 }] as const;
  const graph = layerChain(
    [6],
    tokens,
    ['first', 'LayerNormalization'],
    ['last', 'LayerNormalization'],
    ['one', 'TakeToken'],
  );
  assert.deepEqual(findFeatureMap(graph, { stride: 1, until: 'one' }), { graph, cut: 'last', isOfTokens: true });
  assert.equal(findFeatureMap(layerChain([6], tokens), { stride: 1, until: 'tokens' }), null);
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readLayersModel } from '@thaw/models/keras/layers-model.ts';
import { convolution, functional, kerasInput } from '../../test/support/fixtures/keras-topology.ts';
import { boundaryGrids, inputGrids } from './grid.ts';
import { inflate } from './inflate.ts';
import { layerChain } from './testing/layer-chain.ts';

const layers = [kerasInput([6, 5, 3]), convolution('conv', ['input'], 2)];
const images = readLayersModel(functional(layers), { prefix: 'backbone' }).graph;

test("an image input has one spatial grid, with the image's height, width and channels", () => {
  assert.deepEqual(inputGrids(images), [{ offset: 0, height: 6, width: 5, channels: 3 }]);
});

test('each frame of a video input is located by its own offset, height, width and channel count', () => {
  const { graph } = inflate(images, new Map(), 2);
  const image = { height: 6, width: 5 };
  assert.deepEqual(inputGrids(graph), [
    { ...image, offset: 0, channels: 3 },
    { ...image, offset: 90, channels: 3 },
  ]);
  const [frames] = [graph.layers.at(-1)?.outputShape[0]];
  assert.equal(frames, 2);
  assert.deepEqual(boundaryGrids(graph, [graph.input, graph.output]), [
    ...inputGrids(graph),
    { ...image, offset: 180, channels: 2 },
    { ...image, offset: 240, channels: 2 },
  ]);
});

test('cached tensors of different heights or widths are not treated as one spatial grid', () => {
  for (const [kind, config] of [
    ['MaxPooling2D', { pool_size: [2, 1] }],
    ['MaxPooling2D', { pool_size: [1, 2] }],
    ['Flatten', {}],
  ] as const) {
    const graph = layerChain([6, 4, 3], ['other', kind, config]);
    assert.deepEqual(boundaryGrids(graph, [graph.input, graph.output]), []);
  }
});

test('vector and sequence inputs have no spatial grid', () => {
  for (const shape of [[6], [6, 5]]) assert.deepEqual(inputGrids(layerChain(shape)), []);
});

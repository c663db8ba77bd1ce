import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Graph, graphVersion } from './graph.ts';
import { type HeadLayer, replaceHead } from './head.ts';
import { addLayer } from './infer.ts';
import type { Layer } from './layers/layer.ts';
import { beforeStoredFeatures, partitionFor } from './stages/partition.ts';
import { type StoredFeatures, sampleBytesAt } from './stored-features.ts';
import { layerChain } from './testing/layer-chain.ts';

/** One convolution over samples of this shape, under a head that begins with stored features. */
function networkOf(features: StoredFeatures, inputShape: readonly number[] = [4, 7, 7, 3]): Graph {
  const layers = new Map<string, Layer>();
  const [input, output] = ['backbone/input', 'backbone/patches'];
  addLayer(layers, {
    path: input,
    kind: 'InputLayer',
    config: { batch_input_shape: [null, ...inputShape] },
    inputs: [],
  });
  const kind = `Conv${inputShape.length - 1}D`;
  addLayer(layers, { path: output, kind, config: { filters: 10, kernel_size: 1 }, inputs: [input] });
  const head: HeadLayer[] = [
    { kind: 'storedFeatures', ...features },
    { kind: 'globalAveragePooling' },
    { kind: 'dense', units: 2, activation: 'softmax', useBias: true },
  ];
  const trunk: Graph = { version: graphVersion, layers: [...layers.values()], input, output };
  return replaceHead(trunk, { cut: 'patches', head, inputShape });
}

for (const [features, places, bytes] of [
  [{ grid: 1, precision: 'float16' }, 1, 2],
  [{ grid: 4, precision: 'float16' }, 16, 2],
  [{ grid: 3, precision: 'float32' }, 9, 4],
  [{ grid: 100, precision: 'float16' }, 49, 2],
  [{ precision: 'float16' }, 49, 2],
] as const) {
  test(`a video model with model.features: ${JSON.stringify(features)} caches ${places} feature vectors per frame`, () => {
    const graph = networkOf(features);
    const partition = partitionFor(graph, ['head/output/kernel']);
    assert.deepEqual(partition.boundary, ['head/features']);
    assert.equal(sampleBytesAt(graph, partition), 4 * places * 10 * bytes);
  });
}

test('float16 feature caching does not apply when backbone layers are being trained', () => {
  const graph = networkOf({ grid: 2, precision: 'float16' });
  assert.equal(sampleBytesAt(graph, partitionFor(graph, ['backbone/patches/kernel'])), 4 * 49 * 3 * 4);
  const finer = beforeStoredFeatures(graph);
  assert.deepEqual([finer?.boundary, finer && sampleBytesAt(graph, finer)], [['backbone/patches'], 4 * 49 * 10 * 4]);
});

test('the model.features option, which compresses cached video features, is rejected for image models', () => {
  assert.throws(() => networkOf({ grid: 2, precision: 'float16' }, [7, 7, 3]), {
    code: 'JobInvalid',
    message: /^spec\.model\.features: .*\[7,7,10\]; .*clip/,
  });
});

test('the model.features.grid option pools a non-square feature map to a square grid', () => {
  const { layers } = networkOf({ grid: 3, precision: 'float32' }, [2, 6, 11, 3]);
  const { config, outputShape } = layers.find(({ path }) => path === 'head/features') ?? {};
  assert.deepEqual(
    [config?.pool_size, outputShape],
    [
      [1, 2, 4],
      [2, 3, 3, 10],
    ],
  );
});

test('a video model without a feature pooling layer has no pre-pooling features to cache', () => {
  assert.equal(beforeStoredFeatures(layerChain([4, 7, 7, 3])), null);
});

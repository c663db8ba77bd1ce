import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Graph, graphVersion } from './graph.ts';
import { replaceHead } from './head.ts';
import { addLayer } from './infer.ts';
import type { Layer } from './layers/layer.ts';
import { partitionFor } from './stages/partition.ts';
import { foldStandardization, withoutStandardization } from './standardization.ts';

const path = 'backbone/input';
const input = addLayer(new Map<string, Layer>(), {
  path,
  kind: 'InputLayer',
  config: { batch_input_shape: [null, 2] },
  inputs: [],
});
const backbone: Graph = { version: graphVersion, layers: [input], input: path, output: path };
const dense = { kind: 'dense', units: 3, activation: 'softmax', useBias: true } as const;
const graph = replaceHead(backbone, { cut: path, head: [{ kind: 'standardization' }, dense], inputShape: [2] });

test("export merges the feature mean and variance into the head's kernel and bias", () => {
  assert.deepEqual(withoutStandardization(graph), replaceHead(backbone, { cut: path, head: [dense], inputShape: [2] }));
  const trained = new Map([
    ['head/standardization/mean', { shape: [2], data: Float32Array.of(10, -1) }],
    ['head/standardization/variance', { shape: [2], data: Float32Array.of(4, 0.25) }],
    ['head/output/kernel', { shape: [2, 3], data: Float32Array.of(1, 2, 3, 4, 5, 6) }],
    ['head/output/bias', { shape: [3], data: Float32Array.of(1, 0, -1) }],
  ]);
  assert.deepEqual(
    Array.from(foldStandardization(graph, trained), ([name, { data }]) => [name, [...data]]),
    [
      ['head/output/kernel', [0.5, 1, 1.5, 8, 10, 12]],
      ['head/output/bias', [4, 0, -4]],
    ],
  );
});

test("the head's feature standardization is applied after the feature cache, not before it", () => {
  assert.deepEqual(partitionFor(graph, ['head/output/kernel']).boundary, [path]);
});

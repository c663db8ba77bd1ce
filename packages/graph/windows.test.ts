import assert from 'node:assert/strict';
import { test } from 'node:test';
import { inputShapeOf, outputShapeOf } from './grid.ts';
import { replaceHead } from './head.ts';
import { layerChain } from './testing/layer-chain.ts';
import { timeLine, windowsOfSample, withTimeLine } from './windows.ts';

test("a long video's features are averaged over space and joined into one time series", () => {
  const trunk = layerChain([2, 4, 6, 3]);
  const graph = withTimeLine(trunk, 5);
  assert.deepEqual(graph.layers.map(({ outputShape }) => outputShape), [[2, 4, 6, 3], [2, 1, 1, 3], [1, 10, 3]]); // biome-ignore format: a table
  assert.deepEqual([graph.output, windowsOfSample(graph), windowsOfSample(trunk)], ['backbone/time_line', 5, 1]);
});

test('a backbone that outputs one vector per clip turns a long video into one time step per clip', () => {
  assert.deepEqual(outputShapeOf(withTimeLine(layerChain([7]), 5)), [1, 5, 7]);
});

test('a convolution in the head runs along time for long videos, and over height and width for images', () => {
  const head = [{ kind: 'convolution', filters: 2, size: 5, activation: 'relu' }] as const;
  const [ofWindows, ofImages] = [withTimeLine(layerChain([2, 4, 6, 3]), 4), layerChain([4, 6, 3])];
  for (const [graph, cut, kernel, output] of [
    [ofWindows, timeLine, [1, 5, 3, 2], [1, 8, 2]],
    [ofImages, 'input', [5, 5, 3, 2], [4, 6, 2]],
  ] as const) {
    const last = replaceHead(graph, { cut, head, inputShape: inputShapeOf(graph) }).layers.at(-1);
    assert.deepEqual([last?.weights[0]?.shape, last?.outputShape, last?.config.activation], [kernel, output, 'relu']);
  }
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as tf from '@tensorflow/tfjs-core';
import '@tensorflow/tfjs-backend-cpu';
import type { Graph } from './graph.ts';
import { outputShapeOf } from './grid.ts';
import { headInput, replaceHead } from './head.ts';
import type { Call } from './layers/layer-kind.ts';
import { kindOf } from './layers/layers.ts';
import { layerChain } from './testing/layer-chain.ts';

/** A chain of convolutions, named `c0`, `c1` and so on, with a pyramid of two channels on the last one. */
function withPyramid(inputShape: readonly number[], strides: readonly number[], padding = 'same'): Graph {
  const config = { filters: 4, kernel_size: [3, 3], padding };
  const graph = layerChain(
    inputShape,
    ...strides.map((stride, i) => [`c${i}`, 'Conv2D', { ...config, strides: [stride, stride] }] as const),
  );
  const output = { kind: 'convolution', filters: 3, size: 1, activation: 'softmax' } as const;
  return replaceHead(graph, { cut: graph.output, head: [{ kind: 'featurePyramid', filters: 2 }, output], inputShape });
}

const levelsOf = ({ layers }: Graph): string[] =>
  layers.filter(({ path }) => path.endsWith('_lateral')).flatMap(({ inputs }) => inputs.map((path) => path.slice(9)));

for (const [name, graph, levels, size] of [
  ['reads the last map of each stride', withPyramid([32, 64, 3], [2, 2, 1, 2, 1, 2]), ['c5', 'c4', 'c2'], [8, 16]],
  ['crops maps that were rounded up', withPyramid([36, 44, 3], [2, 2, 2, 2]), ['c3', 'c2', 'c1'], [9, 11]],
  ['pads maps that were rounded down', withPyramid([127, 127, 3], [2, 2, 2, 2], 'valid'), ['c3', 'c2', 'c1'], [31, 31]],
  ['upsamples the only map of a patch embedding', withPyramid([28, 42, 3], [14, 1]), ['c1'], [8, 12]],
  ['has one level on a map that is already fine', withPyramid([8, 8, 3], [2]), ['c0'], [4, 4]],
] as const) {
  test(`a feature pyramid ${name}`, () => {
    assert.deepEqual(levelsOf(graph), levels);
    assert.deepEqual(outputShapeOf(graph), [...size, 3]);
    assert.equal(headInput(graph), `backbone/${levels[0]}`);
  });
}

test('a feature pyramid upsamples like a nearest-neighbor resize', async () => {
  await tf.setBackend('cpu');
  const { layers } = withPyramid([16, 24, 3], [8]);
  const coarse = tf.reshape(tf.range(0, 24), [2, 2, 3, 2]) as tf.Tensor4D;
  const values = new Map<string, tf.Tensor>([['head/pyramid_p3_norm', coarse]]);
  for (const layer of layers.filter(({ path }) => path.includes('_p2_'))) {
    const call = { layer, inputs: layer.inputs.map((path) => values.get(path)) } as unknown as Call;
    values.set(layer.path, kindOf(layer).run?.(tf, call) as tf.Tensor);
  }
  const expected = tf.image.resizeNearestNeighbor(coarse, [4, 6]);
  assert.deepEqual(values.get('head/pyramid_p2_upsampled')?.arraySync(), expected.arraySync());
});

test('a feature pyramid rejects features without height and width', () => {
  const head = [{ kind: 'globalAveragePooling' }, { kind: 'featurePyramid', filters: 2 }] as const;
  const options = { cut: 'c0', head, inputShape: [8, 8, 3] };
  assert.throws(() => replaceHead(withPyramid([8, 8, 3], [2]), options), { code: 'HeadMismatch' });
});

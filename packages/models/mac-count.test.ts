import assert from 'node:assert/strict';
import { test } from 'node:test';
import { chain } from '../../test/support/layer-cases.ts';
import { forwardMacs, stepMacs } from './mac-count.ts';
import { tinyCausalLm } from './program/testing/tiny-causal-lm.ts';

test('the multiply-accumulate count of a training step includes the forward and backward passes', () => {
  const steps = ['Dense', 'Dense', 'Dense'].map((kind) => [kind, { units: 10 }] as const);
  const { graph } = chain('x', steps, [10]);
  const suffix = graph.layers.map(({ path }) => path);
  const products = (...trained: readonly number[]) =>
    stepMacs(graph, { suffix } as never, new Set(trained.map((i) => `x/layer${i}/kernel`)));
  assert.deepEqual([products(), products(2), products(1), products(0)], [300, 400, 500, 600]);
  const image = chain('x', [['Conv2D', { filters: 5, kernel_size: 3 }], ['ReLU']], [8, 6, 3]).graph;
  // 6 x 4 positions, a 3 x 3 kernel, three input channels and five filters.
  assert.deepEqual(
    image.layers.map((layer) => forwardMacs(image, layer)),
    [0, 6 * 4 * 9 * 3 * 5, 0],
  );
});

test('multiply-accumulate counts are correct for attention, embedding and tied LM head layers', () => {
  const { graph } = tinyCausalLm(6);
  const of = (wanted: string) =>
    graph.layers.flatMap((layer) => (layer.kind === wanted ? forwardMacs(graph, layer) : []));
  assert.deepEqual([of('Attention'), of('TiedDense'), of('Embedding')], [[2 * 6 * 6 * 8], [6 * 10 * 8], [0]]);
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Graph, graphVersion } from './graph.ts';
import { addLayer } from './infer.ts';
import type { Layer } from './layers/layer.ts';
import { bucketLength, bucketOf, supportsBuckets } from './length-buckets.ts';

type Step = readonly [kind: string, config: object, inputs?: readonly string[]];

/** An encoder of 512 positions, followed by these layers. A layer's path is its index. */
function encoder(...steps: Step[]): Graph {
  const layers = new Map<string, Layer>();
  const all: Step[] = [
    ['InputLayer', { batch_input_shape: [null, 512] }, []],
    ['Embedding', { input_dim: 9, output_dim: 4 }],
    ...steps,
  ];
  for (const [i, [kind, config, inputs = [`${i - 1}`]]] of all.entries())
    addLayer(layers, { path: `${i}`, kind, config: { ...config }, inputs });
  return { version: graphVersion, layers: [...layers.values()], input: '0', output: `${all.length - 1}` } as Graph;
}

test('length bucketing pads a short sequence by a few tokens, and a long one by less than 25%', () => {
  const lengths = new Set<number>();
  for (let tokens = 1; tokens <= 512; tokens++) {
    const length = bucketLength(tokens, 512);
    assert.ok(length >= tokens && length < Math.max(9, tokens + 4, 1.25 * tokens), `${tokens}: ${length}`);
    assert.equal(bucketLength(length, 512), length);
    lengths.add(length);
  }
  assert.equal(lengths.size, 23);
  assert.deepEqual([bucketLength(0, 20), bucketLength(17, 20)], [8, 20]);
});

test('every batch of length-bucketed texts holds a multiple of 16 tokens', () => {
  const graph = encoder();
  for (let tokens = 1; tokens <= 512; tokens += 7) {
    const { length, blockSize, graph: short } = bucketOf(graph, bucketLength(tokens, 512));
    assert.deepEqual([(length * blockSize) % 16, blockSize > 1], [0, true]);
    assert.deepEqual(short.layers.at(-1)?.outputShape, [length, 4]);
    assert.equal(bucketOf(graph, length).graph, short);
  }
});

test('length bucketing is supported only for models whose outputs do not depend on padding', () => {
  const attention = (...inputs: string[]): Step => ['Attention', { num_heads: 2, heads: 2 }, inputs];
  const supported = (...steps: Step[]) => supportsBuckets(encoder(...steps));
  assert.ok(supported(attention('1', '1', '1', '0'), ['MeanTokens', {}, ['2', '0']], ['Flatten', {}]));
  assert.ok(supported(['TakeToken', {}]));
  assert.ok(!supported(attention('1', '1', '1')));
  assert.ok(!supported(['Flatten', {}], ['Dense', { units: 2 }]));
  assert.ok(!supported(['Flatten', {}]));
});

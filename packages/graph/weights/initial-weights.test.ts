import assert from 'node:assert/strict';
import { test } from 'node:test';
import { keyedStream } from '@thaw/common/random/stream.ts';
import { assertNear } from '@thaw/common/testing/assert-near.ts';
import { efficientnetB0 } from '@thaw/models/builtin/efficientnet-b0.ts';
import { resnet50 } from '@thaw/models/builtin/resnet50.ts';
import type { Graph } from '../graph.ts';
import { addLayer } from '../infer.ts';
import type { Layer } from '../layers/layer.ts';
import { layerChain } from '../testing/layer-chain.ts';
import { initialWeights } from './initial-weights.ts';

const size = { height: 32, width: 32 };

function values(graph: Graph, name: string, seed = 7): Float32Array {
  const layers = graph.layers.filter(({ path }) => name.startsWith(`${path}/`));
  return initialWeights(layers, seed).get(name)?.data ?? new Float32Array();
}

function moments(data: Float32Array): { readonly deviation: number; readonly largest: number } {
  const mean = data.reduce((sum, value) => sum + value / data.length, 0);
  const variance = data.reduce((sum, value) => sum + (value - mean) ** 2 / data.length, 0);
  return { deviation: Math.sqrt(variance), largest: data.reduce((max, value) => Math.max(max, Math.abs(value)), 0) };
}

/** Requires that weights come within 2 % of the deviation and the bound that Keras documents. */
function requireMoments(data: Float32Array, deviation: number, bound: number): void {
  const found = moments(data);
  assert.ok(Math.abs(found.deviation / deviation - 1) < 0.02, `deviation ${found.deviation}, not ${deviation}`);
  assert.ok(found.largest <= bound * (1 + 1e-6) && found.largest > 0.98 * bound, `${found.largest} of ${bound}`);
}

test('a convolution is initialized Glorot uniform, with the kernel size counted in fan-in and fan-out', () => {
  const limit = Math.sqrt(6 / (9 * 64 + 9 * 64));
  requireMoments(values(resnet50(size), 'backbone/conv2_block1_2_conv/kernel'), limit / Math.sqrt(3), limit);
});

test("EfficientNet's convolutions are initialized with a fan-out normal, truncated at two sigma", () => {
  const deviation = Math.sqrt(2 / 1280);
  const bound = (2 * deviation) / 0.8796;
  requireMoments(values(efficientnetB0(size), 'backbone/top_conv/kernel'), deviation, bound);
});

test("a depthwise convolution's initial weights are scaled by its kernel area, not by its channel count", () => {
  const deviation = Math.sqrt(2 / 25);
  const data = values(efficientnetB0(size), 'backbone/block6b_dwconv/depthwise_kernel');
  requireMoments(data, deviation, (2 * deviation) / 0.8796);
});

test('a layer may set the standard deviation of its initializer', () => {
  const input = { path: 'input', kind: 'InputLayer', config: { batch_input_shape: [null, 768] }, inputs: [] };
  const kernel_initializer = { class_name: 'TruncatedNormal', config: { stddev: 0.02 } };
  const layers = new Map<string, Layer>();
  addLayer(layers, input);
  const dense = { path: 'x', kind: 'Dense', config: { units: 9, kernel_initializer }, inputs: ['input'] };
  const { data = new Float32Array() } = initialWeights([addLayer(layers, dense)], 7).get('x/kernel') ?? {};
  requireMoments(data, 0.8796 * 0.02, 0.04);
});

test('biases, betas and means are initialized to 0, and gammas and variances to 1', () => {
  const graph = resnet50(size);
  for (const [name, value] of [
    ['conv1_conv/bias', 0],
    ['conv1_bn/beta', 0],
    ['conv1_bn/gamma', 1],
    ['conv1_bn/moving_mean', 0],
    ['conv1_bn/moving_variance', 1],
  ] as const) {
    assert.deepEqual(values(graph, `backbone/${name}`), new Float32Array(64).fill(value));
  }
});

test('initial weights depend only on the seed and the weight name', () => {
  const graph = resnet50(size);
  const name = 'backbone/conv2_block1_1_conv/kernel';
  assert.deepEqual(initialWeights(graph.layers.slice(0, 20), 7).get(name)?.data, values(graph, name));
  assert.notDeepEqual(values(graph, name, 8), values(graph, name));
});

test('an unsupported initializer is rejected by name', () => {
  const layers = new Map();
  addLayer(layers, { path: 'input', kind: 'InputLayer', config: { batch_input_shape: [null, 4] }, inputs: [] });
  const config = { units: 2, kernel_initializer: { class_name: 'Orthogonal', config: {} } };
  const dense = addLayer(layers, { path: 'dense', kind: 'Dense', config, inputs: ['input'] });
  assert.throws(
    () => initialWeights([dense], 1),
    /dense \(Dense\): kernel_initializer: found .*Orthogonal.*; expected/,
  );
});

/** The kernel of a window of 2 x 3, from 4 channels to 5: it has 24 inputs and 30 outputs. */
function kernelBy(kernel_initializer?: object): number[] {
  const { layers } = layerChain([4, 4, 4], ['a', 'Conv2D', { filters: 5, kernel_size: [2, 3], kernel_initializer }]);
  return [...(initialWeights(layers, 7).get('backbone/a/kernel')?.data ?? [])];
}

test('VarianceScaling gives a variance of scale / fan for each fan mode and both distributions', () => {
  const stream = keyedStream(7, 'initialise', 'backbone/a/kernel');
  const uniform = Array.from({ length: 120 }, () => Math.sqrt(3) * (2 * stream.uniform() - 1));
  const normal = kernelBy({ class_name: 'TruncatedNormal', config: { stddev: 1 / 0.879626 } });
  assertNear(
    kernelBy(),
    uniform.map((value) => value / Math.sqrt(27)),
  );
  for (const [mode, fan] of Object.entries({ fan_in: 24, fan_out: 30, fan_avg: 27 })) {
    for (const [distribution, ofVarianceOne] of Object.entries({ uniform, truncated_normal: normal })) {
      const found = kernelBy({ class_name: 'VarianceScaling', config: { scale: 2, mode, distribution } });
      assertNear(
        found,
        ofVarianceOne.map((value) => value * Math.sqrt(2 / fan)),
      );
    }
  }
});

test('an unsupported or incomplete initializer is rejected with a list of the supported ones', () => {
  for (const [class_name, config] of [['VarianceScaling'], ['TruncatedNormal', {}], ['RandomNormal', { stddev: 1 }]]) {
    assert.throws(() => kernelBy({ class_name, config }), /expected GlorotUniform, VarianceScaling or TruncatedNormal/);
  }
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { channelsLast } from '@thaw/common/tensors/layouts.ts';
import type { Tensor } from '@thaw/common/tensors/tensor.ts';
import { mergeAdapters } from '../adapters/merge-adapters.ts';
import type { Graph } from '../graph.ts';
import type { Layer } from '../layers/layer.ts';
import { withChannelOrder } from './channel-order.ts';
import { fedWeights } from './fed-weights.ts';
import { requireFinite } from './finite-weights.ts';

const tensor = (shape: readonly number[], ...data: readonly number[]): Tensor => ({
  shape,
  data: Float32Array.from(data),
});

test("merging an adapter adds scale * A * B to the layer's kernel and removes the adapter's weights", () => {
  const weights = new Map([
    ['dense/kernel', tensor([2, 2], 1, 2, 3, 4)],
    ['dense_adapter_down/kernel', tensor([2, 1], 10, 20)],
    ['dense_adapter_up/kernel', tensor([1, 2], 1, -1)],
    ['other/kernel', tensor([1], 5)],
  ]);
  const own = [...weights.keys()].filter((name) => name.includes('adapter'));
  const merged = mergeAdapters({ adapters: [{ layer: 'dense', rank: 1, scale: 0.5 }] }, weights);
  assert.deepEqual([...(merged.get('dense/kernel')?.data ?? [])], [1 + 5, 2 - 5, 3 + 10, 4 - 10]);
  assert.deepEqual(
    [...merged.keys()],
    [...weights.keys()].filter((name) => !own.includes(name)),
  );
  assert.deepEqual(mergeAdapters({}, weights), weights);
});

test('PyTorch kernels are transposed to put the output channels last', () => {
  // [out 2, in 2, height 1, width 2]: each value encodes its output, input and column.
  const turned = channelsLast(tensor([2, 2, 1, 2], 0, 1, 10, 11, 100, 101, 110, 111));
  assert.deepEqual(turned.shape, [1, 2, 2, 2]);
  assert.deepEqual([...turned.data], [0, 100, 10, 110, 1, 101, 11, 111]);
});

function chain(...layers: readonly Partial<Layer>[]): Graph {
  const paths = layers.map((_, i) => `layer${i}`);
  return {
    layers: layers.map((layer, i) => ({
      path: paths[i],
      kind: 'Conv2D',
      config: {},
      inputs: i === 0 ? [] : [paths[i - 1]],
      weights: [],
      outputShape: [1, 1, 3],
      ...layer,
    })),
  } as unknown as Graph;
}

test("reordering input channels (RGB to BGR) permutes the first convolution's kernel and any rescaling before it", () => {
  const kernel = { name: 'k', shape: [1, 1, 3, 2], role: 'kernel' } as const;
  const rescaling = { kind: 'Rescaling', config: { scale: [1, 2, 3], offset: 0 } };
  const graph = chain({ kind: 'InputLayer' }, rescaling, { weights: [kernel] });
  const weights = new Map([['k', tensor(kernel.shape, 0, 1, 10, 11, 20, 21)]]);
  const reversed = withChannelOrder({ graph, weights }, { after: 'layer0', order: 'reversed' });
  assert.deepEqual([...(reversed.weights.get('k')?.data ?? [])], [20, 21, 10, 11, 0, 1]);
  assert.deepEqual(reversed.graph.layers[1]?.config, { scale: [3, 2, 1], offset: 0 });
  // Channel 2 moves to the first position, 0 to the second, 1 to the third.
  const turned = withChannelOrder({ graph, weights }, { after: 'layer0', order: [2, 0, 1] });
  assert.deepEqual([...(turned.weights.get('k')?.data ?? [])], [10, 11, 20, 21, 0, 1]);
  assert.deepEqual(turned.graph.layers[1]?.config.scale, [2, 3, 1]);
});

test('reordering input channels is rejected if the model does not start with a convolution', () => {
  const order = { after: 'layer0', order: 'reversed' } as const;
  for (const kind of ['Flatten', 'BatchNormalization']) {
    const network = { graph: chain({ kind: 'InputLayer' }, { kind }), weights: new Map() };
    assert.throws(() => withChannelOrder(network, order), {
      code: 'ModelInvalid',
      message: /^\S*layer1|layer1: found/,
    });
  }
});

const wideKernel = { name: 'k', shape: [1, 2, 3, 1], role: 'kernel' } as const;
const ordered = (order: readonly number[], ...layers: readonly Partial<Layer>[]) => {
  const weights = new Map([['k', tensor(wideKernel.shape, 0, 1, 2, 10, 11, 12)]]);
  return withChannelOrder({ graph: chain({ kind: 'InputLayer' }, ...layers), weights }, { after: 'layer0', order });
};

test('a model can be adapted to another input channel order even if it starts with padding or pooling', () => {
  const kinds = ['ZeroPadding2D', 'Cropping2D', 'Dropout', 'Activation', 'ReLU', 'MaxPooling2D', 'AveragePooling2D'];
  const shifting = { kind: 'Rescaling', config: { scale: 2, offset: [4, 5, 6] } };
  const { graph, weights } = ordered([2, 0, 1], ...kinds.map((kind) => ({ kind })), shifting, {
    weights: [wideKernel],
  });
  assert.deepEqual(weights.get('k'), tensor(wideKernel.shape, 1, 2, 0, 11, 12, 10));
  assert.deepEqual(
    graph.layers.slice(1, -1).map(({ config }) => config),
    [...kinds.map(() => ({})), { scale: 2, offset: [5, 6, 4] }],
  );
});

test('reordering input channels is rejected for an invalid permutation or an unsupported first layer', () => {
  const convolution = { weights: [wideKernel] };
  for (const [order, layers, blamed] of [
    [[1, 0], [convolution], 'layer1'],
    [[0, 2, 2], [convolution], 'layer1'],
    [[2, 1, 0], [{ kind: 'ReLU' }], 'layer1'],
    [[2, 1, 0], [{ kind: 'BatchNormalization' }, convolution], 'layer1'],
    [[2, 1, 0], [{ kind: 'ReLU' }, { ...convolution, config: { groups: 3 } }], 'layer2'],
    [[2, 1, 0], [convolution, { ...convolution, inputs: ['layer0'] }], 'layer1'],
  ] as const) {
    assert.throws(() => ordered(order, ...layers), {
      code: 'ModelInvalid',
      message: new RegExp(`^${blamed}: .*channels`),
    });
  }
});

test("a text model's weights above 1 MiB are fed at run time instead of being embedded in the graph", () => {
  const weight = (name: string, floats: number) => ({ name, shape: [2, floats / 2], role: 'kernel' }) as const;
  const text = { outputShape: [5, 4], weights: [weight('small', 2 ** 18), weight('large', 2 ** 18 + 2)] };
  const image = { outputShape: [5, 5, 4], weights: [weight('convolution', 2 ** 20)] };
  assert.deepEqual([...fedWeights(chain(text, image))], ['large']);
});

test('a non-finite weight is reported with its index', () => {
  requireFinite(Float32Array.of(1, -2), 'a');
  const found = { code: 'ModelInvalid', message: /a: found Infinity at element 1/ };
  assert.throws(() => requireFinite(Float32Array.of(1, Number.POSITIVE_INFINITY, Number.NaN), 'a'), found);
});

test("merging a rank-2 adapter adds the matrix product A * B to the layer's kernel", () => {
  const weights = new Map([
    ['dense/kernel', tensor([2, 3], 0, 0, 0, 0, 0, 0)],
    ['dense_adapter_down/kernel', tensor([2, 2], 1, 2, 3, 4)],
    ['dense_adapter_up/kernel', tensor([2, 3], 1, 0, 10, 0, 1, 100)],
  ]);
  const merged = mergeAdapters({ adapters: [{ layer: 'dense', rank: 2, scale: 1 }] }, weights);
  assert.deepEqual(merged.get('dense/kernel'), tensor([2, 3], 1, 2, 210, 3, 4, 430));
});

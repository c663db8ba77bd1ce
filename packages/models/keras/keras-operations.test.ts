import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Weights } from '@thaw/common/tensors/tensor.ts';
import { withChannelOrder } from '@thaw/graph/weights/channel-order.ts';
import { functional, type KerasLayer, kerasInput, kerasLayer } from '../../../test/support/fixtures/keras-topology.ts';
import { readLayersModel } from './layers-model.ts';

const read = (...layers: KerasLayer[]) =>
  readLayersModel(functional([kerasInput([4, 4, 3]), ...layers]), { prefix: 'b' });

/** An operation as Keras 2 stores it: the first operand is separate from the others. */
function lambda(name: string, from: string, options: object): KerasLayer {
  const kind = name.endsWith('getitem') ? 'SlicingOpLambda' : 'TFOpLambda';
  return { class_name: kind, name, config: { name, function: name }, inbound_nodes: [[from, 0, 0, options]] };
}

const tensor = (name: string): object => ({ class_name: '__keras_tensor__', config: { keras_history: [name, 0, 0] } });

function operation(kind: string, name: string, ...args: unknown[]): KerasLayer {
  return {
    module: 'keras.src.ops.numpy',
    class_name: kind,
    name,
    config: { name },
    inbound_nodes: [{ args, kwargs: {} }],
  };
}

const constants = { class_name: '__tensor__', config: { value: [[[[2, 4, 8]]]], dtype: 'float32' } };

for (const [what, layer, config] of [
  ['x / 4', operation('TrueDivide', 'o', tensor('input'), 4), { scale: 0.25, offset: 0 }],
  ['x / 4 (Keras 2)', lambda('math.truediv', 'input', { y: 4, name: null }), { scale: 0.25, offset: 0 }],
  ['x - 1', operation('Subtract', 'o', tensor('input'), 1), { scale: 1, offset: -1 }],
  ['x * 3', operation('Multiply', 'o', tensor('input'), 3), { scale: 3, offset: 0 }],
  ['x * [3]', lambda('math.multiply', 'input', { y: [3] }), { scale: 3, offset: 0 }],
  ['3 * x', operation('Multiply', 'o', 3, tensor('input')), { scale: 3, offset: 0 }],
  ['3 + x', operation('Add', 'o', 3, tensor('input')), { scale: 1, offset: 3 }],
  ['divide(x, 4)', operation('Divide', 'o', tensor('input'), 4), { scale: 0.25, offset: 0 }],
  ['1 - x', operation('Subtract', 'o', 1, tensor('input')), { scale: -1, offset: 1 }],
  ['-x', operation('Negative', 'o', tensor('input')), { scale: -1, offset: 0 }],
  [
    'x / per-channel constant',
    operation('TrueDivide', 'o', tensor('input'), constants),
    { scale: [0.5, 0.25, 0.125], offset: 0 },
  ],
  [
    'x + per-channel constant',
    lambda('nn.bias_add', 'input', { bias: [1, 2, 3], data_format: 'NHWC' }),
    { scale: 1, offset: [1, 2, 3] },
  ],
] as const) {
  test(`the Keras operation ${what} is imported as a Rescaling layer`, () => {
    const { kind, config: found } = read(layer).graph.layers.at(-1) ?? {};
    assert.deepEqual([kind, { scale: found?.scale, offset: found?.offset }], ['Rescaling', config]);
  });
}

test('Keras import rejects an operation without an equivalent layer and names it in the error', () => {
  assert.throws(
    () => read(operation('TrueDivide', 'o', 1, tensor('input'))),
    /b\/o: found the argument 1; expected tensors only/,
  );
  assert.throws(() => read(lambda('math.pow', 'input', { y: 2 })), /b\/math\.pow: layer class "TFOpLambda"/);
});

test('Keras import skips augmentation layers such as RandomFlip, but rejects RandomCrop', () => {
  const { graph, skipped: passedOver } = read(
    kerasLayer('RandomFlip', 'flip', ['input']),
    kerasLayer('Flatten', 'flat', ['flip']),
  );
  assert.deepEqual(graph.layers.at(-1)?.inputs, ['b/input']);
  assert.deepEqual(passedOver, ['b/flip']);
  assert.throws(() => read(kerasLayer('RandomCrop', 'crop', ['input'])), /layer class "RandomCrop" is not supported/);
});

const turned = lambda('__operators__.getitem', 'input', {
  slice_spec: [{ class_name: '__ellipsis__' }, { start: null, stop: null, step: -1 }],
});

test("Keras import replaces an RGB-to-BGR step by reordering the first convolution's input channels", () => {
  const { graph, channelOrders } = read(
    turned,
    lambda('nn.bias_add', '__operators__.getitem', { bias: [1, 2, 3] }),
    kerasLayer('Conv2D', 'conv', ['nn.bias_add'], { filters: 2, kernel_size: [1, 1], use_bias: false }),
  );
  const weights: Weights = new Map([
    ['b/conv/kernel', { shape: [1, 1, 3, 2], data: Float32Array.of(1, 2, 3, 4, 5, 6) }],
  ]);
  const network = channelOrders.reduce(withChannelOrder, { graph, weights });
  assert.deepEqual([...(network.weights.get('b/conv/kernel')?.data ?? [])], [5, 6, 3, 4, 1, 2]);
  assert.deepEqual(network.graph.layers[1]?.config.offset, [3, 2, 1]);
});

test('Keras import rejects a model that reorders its input channels directly before a Flatten layer', () => {
  const { graph, channelOrders } = read(turned, kerasLayer('Flatten', 'flat', ['__operators__.getitem']));
  assert.throws(() => channelOrders.reduce(withChannelOrder, { graph, weights: new Map() }), {
    code: 'ModelInvalid',
    message: /^b\/flat: .*channels.*preprocess_input.*model\.input\.preset$/,
  });
});

test('a Keras Multiply by a multi-dimensional constant is rejected', () => {
  const column = { ...constants, config: { value: [[1], [2], [3]] } };
  assert.throws(() => read(operation('Multiply', 'o', tensor('input'), column)), /expected tensors only/);
});

test('unary activation operations are imported as Activation layers, and other functions are rejected', () => {
  for (const name of ['Relu', 'Relu6', 'Sigmoid', 'Tanh', 'Silu', 'Elu']) {
    const { kind, config, inputs } = read(operation(name, 'o', tensor('input'))).graph.layers.at(-1) ?? {};
    assert.deepEqual([kind, config?.activation, inputs], ['Activation', name.toLowerCase(), ['b/input']]);
  }
  assert.throws(() => read(lambda('nn.elu', 'input', { alpha: 2 })), /layer class "TFOpLambda"/);
  assert.throws(() => read(operation('Sqrt', 'o', tensor('input'))), /layer class "Sqrt"/);
});

const ellipsis = { class_name: '__ellipsis__' };
const backwards = { start: null, stop: null, step: -1 };

test('Keras import treats the slice x[..., ::-1] as a reversal of the channel order', () => {
  const sliced = (...slices: object[]) => read(operation('GetItem', 'o', tensor('input'), slices));
  assert.deepEqual(sliced(ellipsis, { class_name: '__slice__', config: backwards }).channelOrders, [
    { after: 'b/input', order: 'reversed' },
  ]);
  for (const slices of [
    [ellipsis, { ...backwards, start: 1 }],
    [ellipsis, { ...backwards, stop: 0 }],
    [ellipsis, { ...backwards, step: 1 }],
    [ellipsis, backwards, backwards],
    [backwards, backwards],
  ]) {
    assert.throws(() => sliced(...slices), { code: 'ModelInvalid' }, JSON.stringify(slices));
  }
});

/** Takes channels one by one, each from its layer, and stacks them, as preprocess_input of Keras 3 does. */
function stacked(channels: readonly number[], sources = ['input', 'input', 'input']): KerasLayer[] {
  const parts = channels.map((channel, i) =>
    operation('GetItem', `c${i}`, tensor(`${sources[i]}`), [ellipsis, channel]),
  );
  return [
    ...parts,
    operation(
      'Stack',
      'stack',
      channels.map((_, i) => tensor(`c${i}`)),
    ),
  ];
}

test('slicing channels and restacking them in another order is imported as a channel permutation', () => {
  const { graph, channelOrders } = read(...stacked([2, 0, 1]), kerasLayer('Flatten', 'flat', ['stack']));
  assert.deepEqual(channelOrders, [{ after: 'b/input', order: [2, 0, 1] }]);
  assert.deepEqual(
    graph.layers.map(({ path }) => path),
    ['b/input', 'b/flat'],
  );
});

test('Keras import rejects a Stack that repeats a channel or mixes channels of two layers', () => {
  assert.throws(() => read(...stacked([0, 0, 1])), { code: 'ModelInvalid' });
  const other = operation('Relu', 'other', tensor('input'));
  assert.throws(() => read(other, ...stacked([2, 1, 0], ['input', 'other', 'input'])), { code: 'ModelInvalid' });
});

test('Keras import rejects a Stack operation that stacks anything other than individual channels', () => {
  const stack = operation('Stack', 'stack', [tensor('part')]);
  for (const part of [
    operation('GetItem', 'part', tensor('input'), [backwards, 0]),
    operation('GetItem', 'part', tensor('input'), [ellipsis, 0, 0]),
    operation('GetItem', 'part', tensor('input'), 0),
    operation('GetItem', 'part', 1, [ellipsis, 0]),
    operation('Take', 'part', tensor('input'), [ellipsis, 0]),
    kerasLayer('ReLU', 'part', ['input']),
  ]) {
    assert.throws(() => read(part, stack), { code: 'ModelInvalid' }, JSON.stringify(part));
  }
});

test('Keras import rejects an operation with invalid operands, such as a Stack of no tensors', () => {
  for (const odd of [
    operation('Stack', 'o', []),
    operation('Stack', 'o', tensor('input')),
    operation('Multiply', 'o', tensor('input'), []),
    operation('Multiply', 'o', 2, 3),
    operation('Multiply', 'o', tensor('input'), 2, 3),
    operation('Multiply', 'o', tensor('input'), [2, null, 3]),
    operation('Relu', 'o', 2),
    operation('GetItem', 'o', 2, [ellipsis, backwards]),
    { ...operation('Relu', 'o'), inbound_nodes: [{}] },
    { ...lambda('nn.relu', 'input', {}), inbound_nodes: [{}] },
  ]) {
    assert.throws(() => read(odd), { code: 'ModelInvalid', message: /^b\/(o|nn\.relu)\b/ }, JSON.stringify(odd));
  }
});

test('Keras import rejects the Roll and Vstack operations', () => {
  assert.throws(() => read(operation('Roll', 'o', tensor('input'), [ellipsis, backwards])), { code: 'ModelInvalid' });
  const layers = stacked([2, 1, 0]).map((layer) =>
    layer.name === 'stack' ? { ...layer, class_name: 'Vstack' } : layer,
  );
  assert.throws(() => read(...layers), { code: 'ModelInvalid' });
});

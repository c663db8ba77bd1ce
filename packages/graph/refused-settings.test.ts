import assert from 'node:assert/strict';
import { test } from 'node:test';
import { goldenFile } from '../../test/support/golden.ts';
import { addLayer } from './infer.ts';

const golden = goldenFile(import.meta.url);

/** Settings that the engine would ignore, or crash on after training has begun: each is rejected while reading. */
const cases: readonly { readonly kind: string; readonly config: Record<string, unknown>; readonly message: string }[] =
  [
    {
      kind: 'Conv2D',
      config: { filters: 4, kernel_size: [3, 3], groups: 2 },
      message: 'groups: found 2',
    },
    {
      kind: 'SeparableConv2D',
      config: { filters: 4, kernel_size: [3, 3], groups: 2 },
      message: 'groups: found 2',
    },
    {
      kind: 'DepthwiseConv2D',
      config: { kernel_size: [3, 3], groups: 3 },
      message: 'groups: found 3',
    },
    {
      kind: 'DepthwiseConv2D',
      config: { kernel_size: [3, 3], strides: [2, 1] },
      message: 'strides: found [2,1]',
    },
    {
      kind: 'SeparableConv2D',
      config: { filters: 4, kernel_size: [3, 3], strides: [1, 2] },
      message: 'strides: found [1,2]',
    },
    {
      kind: 'Conv2D',
      config: { filters: 4, kernel_size: [3, 3], strides: [2, 2], dilation_rate: [2, 2] },
      message: 'dilation_rate: found [2,2]',
    },
    { kind: 'ReLU', config: { max_value: -1 }, message: 'max_value: found -1' },
    { kind: 'ReLU', config: { max_value: '6' }, message: 'max_value: found "6"' },
    { kind: 'ReLU', config: { threshold: -1 }, message: 'threshold: found -1' },
    { kind: 'LeakyReLU', config: { alpha: [0.1] }, message: 'alpha: found [0.1]' },
    { kind: 'Softmax', config: { axis: 1 }, message: 'axis: found 1' },
    { kind: 'Rescaling', config: { scale: [1, 2] }, message: 'scale: found [1,2]' },
    { kind: 'Dropout', config: { rate: 1 }, message: 'rate: found 1' },
    {
      kind: 'Dropout',
      config: { rate: 0.5, noise_shape: [4, 1, 1, 1] },
      message: 'noise_shape: found [4,1,1,1]',
    },
    {
      kind: 'Reshape',
      config: { target_shape: [10, -1] },
      message: 'target_shape: found [10,-1]',
    },
  ];

for (const { kind, config, message } of cases) {
  test(`an unsupported layer config is rejected: ${kind} ${JSON.stringify(config)}`, () => {
    const layers = new Map();
    const input = { batch_input_shape: [null, 9, 9, 3] };
    addLayer(layers, { path: 'backbone/input', kind: 'InputLayer', config: input, inputs: [] });
    assert.throws(
      () => addLayer(layers, { path: 'backbone/layer', kind, config, inputs: ['backbone/input'] }),
      (thrown: Error) => {
        assert.equal(thrown.name, 'ThawError(ModelInvalid)');
        assert.ok(thrown.message.startsWith(`backbone/layer (${kind}): ${message};`), thrown.message);
        golden(`${kind} ${JSON.stringify(config)}`, thrown.message);
        return true;
      },
    );
  });
}

test('the error for a layer whose input does not exist names both the layer and the missing input', () => {
  assert.throws(() => addLayer(new Map(), { path: 'backbone/b', kind: 'ReLU', config: {}, inputs: ['backbone/a'] }), {
    code: 'ModelInvalid',
    message: 'backbone/b: its input backbone/a does not exist',
  });
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { addLayer } from '../infer.ts';
import type { Layer } from './layer.ts';

function shapeOf(
  kind: string,
  config: Record<string, unknown>,
  ...inputs: readonly (readonly number[])[]
): readonly number[] {
  const layers = new Map<string, Layer>();
  const paths = inputs.map((shape, i) => {
    const input = { path: `in${i}`, kind: 'InputLayer', config: { batch_input_shape: [null, ...shape] }, inputs: [] };
    return addLayer(layers, input).path;
  });
  return addLayer(layers, { path: 'backbone/layer', kind, config, inputs: paths }).outputShape;
}

const image = [8, 6, 4];
const conv = { filters: 5, kernel_size: 3 };
const clip = [5, 8, 6, 4];
const row = [6, 4];
const half = [6, 2];

// Configs that Keras allows but Thaw does not support, and invalid configs.
const refused: readonly (readonly [
  kind: string,
  config: Record<string, unknown>,
  inputs: readonly (readonly number[])[],
  message: RegExp,
])[] = [
  [
    'Conv2D',
    { ...conv, data_format: 'channels_first' },
    [image],
    /data_format: found "channels_first"; expected "channels_last"/,
  ],
  ['Conv2D', { ...conv, groups: 3 }, [image], /groups: found 3; expected a divisor of the input's 4 channels/],
  ['Conv2D', { ...conv, padding: 'causal' }, [image], /padding: found "causal"; expected "same" or "valid"/],
  ['Conv2D', { ...conv, activation: 'selu' }, [image], /activation: found "selu"; expected one of linear, relu/],
  ['Conv2D', { ...conv, filters: -3 }, [image], /filters: found -3; .*positive integer/],
  ['Conv2D', { ...conv, filters: 2.5 }, [image], /filters: found 2.5/],
  ['Conv2D', { ...conv, strides: [0, 1] }, [image], /strides: found \[0,1\]; .*positive integer.* two/],
  ['Conv2D', { ...conv, kernel_size: [3, 3, 3] }, [image], /kernel_size: found \[3,3,3\]/],
  ['Conv2D', { ...conv, strides: 2, dilation_rate: 2 }, [image], /dilation_rate: found 2; expected 1 .*strides 2 x 2/],
  ['Conv2D', { ...conv, kernel_size: 9 }, [image], /\[8,6,4\] .*window.* model.input.size/],
  ['Conv3D', conv, [image], /found an input of shape \[8,6,4\]; expected \[frames, height, width, channels\]/],
  ['Conv3D', { ...conv, groups: 3 }, [clip], /groups: found 3; expected a divisor of the input's 4 channels/],
  ['Conv3D', { ...conv, groups: 4 }, [clip], /filters: found 5; expected a multiple of its 4 groups/],
  ['Conv3D', { ...conv, kernel_size: [3, 3] }, [clip], /kernel_size: found \[3,3\]; expected .* three/],
  ['MaxPooling3D', { pool_size: [6, 2, 2] }, [clip], /the input \[5,8,6,4\] is smaller than its window/],
  ['Conv2D', conv, [image, image], /found 2 inputs; expected 1/],
  ['Conv2D', conv, [[7]], /found an input of shape \[7\]; expected \[height, width, channels\]/],
  ['Permute', { dims: [1, 1, 2] }, [image], /dims: found \[1,1,2\]; expected the numbers from 1 to 3/],
  ['Roll', { shift: [0.5] }, [image], /shift: found \[0.5\]; expected at most 3 integers/],
  ['WindowAttention', { heads: 2, window: 2, windows: 2 }, [image, image, image], /expected three .*\[4,4,width\]/],
  ['Dense', { units: 0 }, [[7]], /units: found 0/],
  ['BatchNormalization', { axis: 1 }, [image], /axis: found 1; expected the last axis/],
  ['AttentivePooling', { heads: 3 }, [image], /found 3 heads; expected a divisor of 4/],
  ['AttentivePooling', { heads: 1 }, [[7]], /found an input of shape \[7\]; .*feature map/],
  [
    'Attention',
    { heads: 1, grid: [2, 2, 2] },
    [row, row, row],
    /grid: found \[2,2,2\]; expected frames, rows and columns of 6 patches/,
  ],
  ['Attention', { heads: 2, key_heads: 1, grid: [3, 2, 1] }, [row, half, half], /grid: found \[3,2,1\]; .*key_heads/],
  ['Attention', { heads: 2, causal: true, grid: [3, 2, 1] }, [row, row, row], /grid: .*key_heads, causal/],
  ['Attention', { heads: 2, grid: [3, 2, 1] }, [row, row, row, [6]], /grid: .*key_heads, .*padding mask/],
  ['Attention', { heads: 2, key_heads: 3 }, [row, half, half], /key_heads: found 3; expected .*divisor of 2/],
  ['Attention', { heads: 2 }, [row, row], /found 2 inputs; expected 3 or 4/],
  ['Attention', { heads: 3 }, [row, row, row], /4 .*divisible by 3 heads/],
  ['Attention', { heads: 2, window: 3 }, [row, row, row], /window: found 3; expected .*causal/],
  ['Attention', { heads: 2, cap: 5, grid: [3, 2, 1] }, [row, row, row], /cap: found 5; expected .*grid/],
  ['Embedding', { input_dim: 9, output_dim: 4 }, [row], /shape \[6,4\]; expected \[positions\]/],
  ['Positions', { input_dim: 7, offset: 2 }, [row], /length of 6; .* at most 5/],
  ['TakeToken', {}, [image], /shape \[8,6,4\]; expected \[positions, width\]/],
  ['TokenTypes', { input_dim: 2 }, [row, [5]], /found \[5\] .*embeddings of shape \[6,4\]/],
  ['Rotary', { heads: 4, places: 6 }, [row], /.*even head/],
  ['Rotary', { heads: 2, places: 5 }, [row], /length of 6; .* at most 5/],
  ['Clip', { min: 2, max: 1 }, [row], /max: found 1; expected at least min/],
  ['Pointwise', { function: 'sin' }, [row], /function: found "sin"; expected one of abs, erf/],
  ['Take', { axis: 2, indices: [0] }, [row], /axis: found 2; expected an axis from 0 to 1/],
  ['Take', { axis: 1, indices: [4] }, [row], /indices: found \[4\]; .*integers from 0 to 3/],
  ['Table', { table: [2, 0] }, [row], /table: found \[2,0\]; expected a list of sizes/],
  ['Arithmetic', { operation: 'add' }, [row], /found 1 input; expected 2/],
  ['MatrixProduct', {}, [image, image], /number of matrices/],
  ['MatrixProduct', { transposed: 1 }, [image, image], /transposed: found 1; expected true or false/],
  ['Cropping2D', { cropping: 3 }, [image], /cropping: found 3; expected less than the input \[8,6,4\]/],
  ['Conv2D', { ...conv, time_padding: 'edge' }, [image], /time_padding: found "edge"; expected "edge".*Conv3D/],
  ['Softmax', { axis: 1 }, [image], /axis: found 1; expected the last axis/],
  ['Concatenate', { axis: 1 }, [image, image], /axis: found 1; expected the last axis$/],
  ['constructor', {}, [image], /layer class "constructor" is not supported/],
  [
    'Concatenate',
    {},
    [image, [7, 6, 4]],
    /found inputs \[8,6,4\], \[7,6,4\]; expected shapes that differ in the last axis only/,
  ],
  ['Add', {}, [image, [8, 6, 5]], /found inputs \[8,6,4\], \[8,6,5\]; .*broadcastable/],
  ['Add', {}, [image], /found inputs \[8,6,4\]; .*broadcastable/],
  ['Multiply', {}, [image, [1, 2, 4]], /found inputs \[8,6,4\], \[1,2,4\]; .*broadcastable/],
  ['Multiply', {}, [image, [4]], /found inputs \[8,6,4\], \[4\]; .*broadcastable/],
  ['Normalization', { axis: 1 }, [image], /axis: found 1; expected the last axis/],
  ['Normalization', { invert: true }, [image], /invert: found true; expected false/],
  ['Normalization', { mean: [1, 2], variance: [1, 2] }, [image], /mean: found \[1,2\]; expected .*list of 4/],
  ['Normalization', { mean: 1 }, [image], /variance: found nothing; expected a number/],
  ['Reshape', { target_shape: [-1, 5] }, [[16]], /target_shape: found \[-1,5\]; expected 16 elements/],
  ['Reshape', { target_shape: [-2, -8] }, [[16]], /expected 16 elements/],
  ['Reshape', { target_shape: 16 }, [[16]], /target_shape: found 16; expected a list of sizes/],
  ['Reshape', { target_shape: [3, 5] }, [[16]], /target_shape: found \[3,5\]; expected 16 elements/],
  ['InputLayer', {}, [], /batch_input_shape: found nothing; expected \[null, height, width, 3\]/],
  ['InputLayer', { batch_shape: [null, null, 6, 3] }, [], /expected known sizes; set model.input.size/],
  ['Dense', { units: 2 }, [], /found 0 inputs; expected 1/],
  ['Conv2D', { ...conv, strides: [2, 1], dilation_rate: [1, 2] }, [image], /expected 1 .*strides 2 x 1/],
  ['Conv2D', { ...conv, filters: 4, groups: 4, strides: [2, 1] }, [image], /expected the same stride/],
  ['DepthwiseConv2D', { kernel_size: 3, strides: [2, 1] }, [image], /expected the same stride/],
  ['SeparableConv2D', { ...conv, strides: [2, 1] }, [image], /expected the same stride/],
  ['DepthwiseConv2D', { kernel_size: 3, groups: 2 }, [image], /groups: found 2; expected 1$/],
  ['SeparableConv2D', { ...conv, filters: 4, groups: 2 }, [image], /groups: found 2; expected 1$/],
  ['Conv3D', { ...conv, time_padding: 'wrap' }, [clip], /time_padding: found "wrap"; expected "edge"/],
  ['ZeroPadding2D', { padding: 0.5 }, [image], /padding: found 0.5; expected a number, two numbers, or two pairs/],
  ['ZeroPadding2D', { padding: [[1, 1, 1], 1] }, [image], /padding: found \[\[1,1,1\],1\]/],
  ['ZeroPadding3D', { padding: [1, 1] }, [clip], /expected a number, three numbers, or three pairs/],
  ['ReLU', { max_value: -1 }, [row], /max_value: found -1; .*non-negative/],
  ['ReLU', { negative_slope: -1 }, [row], /negative_slope: found -1; .*non-negative/],
  ['ReLU', { threshold: -1 }, [row], /threshold: found -1; .*non-negative/],
  ['LeakyReLU', { alpha: -1 }, [row], /alpha: found -1; .*non-negative/],
  ['LeakyReLU', { negative_slope: -1 }, [row], /negative_slope: found -1; .*non-negative/],
  ['LayerNormalization', { axis: [2, 1] }, [row], /axis: found \[2,1\]; expected the last axis/],
  ['Rescaling', { scale: Number.POSITIVE_INFINITY }, [row], /scale: .*expected a number$/],
  ['Rescaling', { scale: 1, offset: [1, null] }, [half], /offset: found \[1,null\]; expected .*list of 2/],
  ['Permute', { dims: [2, 1] }, [image], /dims: found \[2,1\]; expected the numbers from 1 to 3/],
  ['Permute', { dims: '21' }, [row], /dims: found "21"/],
  ['Roll', { shift: [1, 1, 1] }, [row], /shift: found \[1,1,1\]; expected at most 2 integers/],
  ['Roll', { shift: '1' }, [row], /shift: found "1"/],
  ['Table', { table: [] }, [row], /table: found \[\]; expected a list of sizes/],
  ['Table', { table: '2' }, [row], /table: found "2"; expected a list of sizes/],
  ...[-1, 0.5, '1'].map((axis) => ['Take', { axis, indices: [0] }, [row], /expected an axis from 0 to 1/] as const),
  ...[[], [-1], [0.5], '0'].map((indices) => ['Take', { axis: 0, indices }, [row], /from 0 to 5$/] as const),
  ['Reduction', { operation: 'sum', axes: [0] }, [row], /operation: found "sum"; expected one of mean, max/],
  ['Arithmetic', { operation: 'add' }, [row, row, row], /found 3 inputs; expected 2/],
  ['Add', {}, [image, [8, 6]], /found inputs \[8,6,4\], \[8,6\]; .*broadcastable/],
  ['Concatenate', {}, [], /expected one or more/],
  ['Concatenate', {}, [image, [8, 6]], /expected shapes that differ in the last axis only/],
  ['Concatenate', { axis: 1 }, [clip, [5, 8, 6, 3]], /expected shapes that differ in the first axis only/],
  ['Concatenate', { axis: 2 }, [clip, clip], /axis: found 2; .*or 1 .*frames/],
  ['MatrixProduct', {}, [image, [7, 4, 2]], /number of matrices/],
  ['MatrixProduct', {}, [image, [8, 4]], /number of matrices/],
  ['MatrixProduct', {}, [clip, [5, 6, 2]], /number of matrices/],
  ['Rotary', { heads: 1, places: 8 }, [image], /shape \[8,6,4\]; .*even head/],
  ['TokenTypes', { input_dim: 2 }, [row, [6], [6]], /found \[6\] and \[6\] .*embeddings/],
  ['TokenTypes', { input_dim: 2 }, [], /found 0 inputs; expected 1/],
  ['Attention', { heads: 2 }, [row, row, row, [6], [6]], /found 5 inputs; expected 3 or 4/],
  ...[[3, 2], '123'].map((grid) => ['Attention', { heads: 2, grid }, [row, row, row], /of 6 patches/] as const),
  [
    'WindowAttention',
    { heads: 2, window: [2, 3], windows: [2, 4] },
    [image, image],
    /found inputs \[8,6,4\], \[8,6,4\]; expected three .*\[8,6,width\]/,
  ],
  ['WindowAttention', { heads: 3, window: [2, 3], windows: [2, 4] }, [image, image, image], /divisible by 3 heads/],
  ['Dropout', { rate: -0.1 }, [image], /rate: found -0.1; .*\[0, 1\)/],
  ['Dropout', { rate: 0.5, noise_shape: 1 }, [image], /noise_shape: found 1/],
  ['Dropout', { rate: 0.5, noise_shape: [1, 1, 1, 1] }, [image], /noise_shape: found \[1,1,1,1\]/],
  ['Dropout', { rate: 1 }, [image], /rate: found 1; .*\[0, 1\)/],
  ['Dropout', { rate: 0.5, noise_shape: [null, 1, 1, 3] }, [image], /noise_shape/],
  ['Dropout', { rate: 0.5, noise_shape: [null, 1, 1] }, [image], /noise_shape/],
  [
    'ZeroPadding2D',
    {
      padding: [
        [1, 1],
        [2, -1],
      ],
    },
    [image],
    /padding: found \[\[1,1\],\[2,-1\]\]/,
  ],
];

for (const [kind, config, inputs, message] of refused) {
  test(`a ${kind} layer with config ${JSON.stringify(config)} is rejected for inputs ${JSON.stringify(inputs)}`, () => {
    assert.throws(
      () => shapeOf(kind, config, ...inputs),
      (thrown) => {
        assert.ok(thrown instanceof ThawError, String(thrown));
        assert.match(thrown.message, message);
        assert.match(thrown.message, /^backbone\/layer/);
        return true;
      },
    );
  });
}

test('a layer reports a wrong input shape and an invalid config with different error codes', () => {
  const codeOf = (run: () => unknown): unknown => {
    try {
      return run();
    } catch (thrown) {
      return (thrown as ThawError).code;
    }
  };
  assert.equal(
    codeOf(() => shapeOf('GlobalAveragePooling2D', {}, [16])),
    'HeadMismatch',
  );
  assert.equal(
    codeOf(() => shapeOf('Conv2D', { ...conv, groups: 2 }, image)),
    'ModelInvalid',
  );
});

test('ZeroPadding2D accepts padding as one number, one number per axis or one pair per axis', () => {
  for (const [padding, expected] of [
    [2, [12, 10, 4]],
    [
      [1, 2],
      [10, 10, 4],
    ],
    [
      [
        [0, 1],
        [2, 3],
      ],
      [9, 11, 4],
    ],
  ] as const) {
    assert.deepEqual(shapeOf('ZeroPadding2D', { padding }, image), expected);
  }
});

test('Multiply broadcasts a 1x1 map over a feature map in either order, as in squeeze-and-excitation', () => {
  assert.deepEqual(shapeOf('Multiply', {}, image, [1, 1, 4]), image);
  assert.deepEqual(shapeOf('Multiply', {}, [1, 1, 4], image), image);
});

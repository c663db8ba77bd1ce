// Layer options that the parity tests' small models do not cover, with directly derived expected values.

import assert from 'node:assert/strict';
import { before, test } from 'node:test';
import * as tf from '@tensorflow/tfjs-core';
import '@tensorflow/tfjs-backend-cpu';
import { assertNear } from '@thaw/common/testing/assert-near.ts';
import { convolution } from './convolution.ts';
import { collapseTimeAxis } from './frames.ts';
import type { Layer } from './layer.ts';
import type { AffineOperands, Call, Settings } from './layer-kind.ts';
import { kindOf } from './layers.ts';

before(() => tf.setBackend('cpu'));

interface Given extends Partial<Pick<Call, 'mask' | 'moments'>> {
  readonly weights?: Readonly<Record<string, tf.Tensor>>;
  readonly dropout?: Layer['dropout'];
}

function computed(kind: string, config: Settings, inputs: readonly tf.Tensor[], given: Given = {}): tf.Tensor {
  const { weights = {}, mask = null, moments = null, dropout } = given;
  const named = { path: 'layer', kind, config, inputs: [], weights: [], ...(dropout && { dropout }) };
  const shapes = inputs.map(({ shape }) => shape.slice(1));
  const layer = { ...named, outputShape: kindOf(named).outputShape(named, shapes) };
  const weight = (name: string) => weights[name] as tf.Tensor;
  const output = kindOf(layer).run?.(tf, { layer, inputs, weight, value: weight, mask, moments }) as tf.Tensor;
  assert.deepEqual(output.shape.slice(1), layer.outputShape);
  return output;
}

/** Returns 1, 2, 3, … in this shape. */
const counted = (...shape: number[]): tf.Tensor => tf.reshape(tf.range(1, tf.util.sizeFromShape(shape) + 1), shape);

const moved: readonly (readonly [what: string, kind: string, Settings, shape: number[], expected: number[]])[] = [
  ['Roll leaves an axis with shift 0 unchanged', 'Roll', { shift: [0, 1] }, [1, 2, 3], [3, 1, 2, 6, 4, 5]],
  ['Roll wraps around if the shift exceeds the axis length', 'Roll', { shift: [-3, 3] }, [1, 2, 3], [4, 5, 6, 1, 2, 3]],
  [
    'ZeroPadding3D can pad only the time axis',
    'ZeroPadding3D',
    { padding: [[1, 2], 0, 0] },
    [1, 2, 1, 1, 1],
    [0, 1, 2, 0, 0],
  ],
  [
    'MaxPooling3D with a temporal stride skips frames',
    'MaxPooling3D',
    { pool_size: 1, strides: [2, 1, 1] },
    [1, 3, 1, 2, 1],
    [1, 2, 5, 6],
  ],
];

for (const [what, kind, config, shape, expected] of moved) {
  test(what, () => assertNear(computed(kind, config, [counted(...shape)]).dataSync(), expected));
}

test("the JoinWindows layer normalizes and concatenates the feature vectors of a video's segments", () => {
  const windows = tf.tensor([1, 3, 9, 5, 7, 2, 0, 8], [4, 2]);
  const joined = computed('JoinWindows', { windows: 2 }, [windows]);
  assert.deepEqual(joined.shape, [2, 1, 2, 2]);
  assertNear(joined.dataSync(), [-1, 1, 1, -1, 1, -1, -1, 1]);
});

test('batch normalization uses the moving mean and variance unless batch statistics are passed in', () => {
  const weights = { gamma: tf.scalar(2), beta: tf.scalar(1), moving_mean: tf.scalar(3), moving_variance: tf.scalar(3) };
  const by = (moments: Call['moments']) =>
    computed('BatchNormalization', { epsilon: 1 }, [tf.tensor([[11]])], { weights, moments }).dataSync();
  assertNear(by(null), [(2 * (11 - 3)) / 2 + 1]);
  assertNear(
    by(() => ({ mean: tf.scalar(5), variance: tf.scalar(15) })),
    [(2 * (11 - 5)) / 4 + 1],
  );
});

test('a convolution has the same output with and without gradient recording', () => {
  const [one, wide, high] = [[1, 1], [1, 2], [2, 1]] as const; // biome-ignore format: height and width
  const cases = [[one, one], [wide, one], [high, one], [one, wide], [one, high]] as const; // biome-ignore format: a table
  for (const [size, strides] of cases) {
    const layer = { path: 'layer', kind: 'Conv2D', config: { filters: 3, kernel_size: size, strides } };
    const product = { layer, x: counted(2, 3, 4, 2), kernel: counted(...size, 2, 3) };
    const by = (isTaped: boolean) => convolution.affine?.multiply(tf, { ...product, isTaped }).arraySync();
    assert.deepEqual(by(true), by(false), `${size} by ${strides}`);
  }
});

test('a 3D convolution kernel with the same weights for every frame is simplified to a 2D kernel', () => {
  const kernel = (shape: number[], ...values: number[]) => ({ shape, data: Float32Array.from(values) });
  assert.deepEqual(collapseTimeAxis(kernel([3, 1, 1, 1, 2], 1, 2, 1, 2, 1, 2)), kernel([1, 1, 1, 2], 1, 2));
  for (const other of [kernel([3, 1, 1, 1, 2], 1, 2, 1, 2, 1, 3), kernel([2, 1, 1, 2], 1, 2, 1, 2)]) {
    assert.equal(collapseTimeAxis(other), other);
  }
});

test('Swin window attention does not attend across the image border after the cyclic shift', () => {
  const [alike, weights] = [tf.zeros([1, 1, 4, 1]), { distances: tf.zeros([9, 1]) }];
  const seen = (wrapped: readonly number[]) => {
    const config = { heads: 1, window: 2, windows: 1, wrapped };
    return computed('WindowAttention', config, [alike, alike, counted(1, 1, 4, 1)], { weights }).dataSync();
  };
  assertNear(seen([0, 0]), [2.5, 2.5, 2.5, 2.5]);
  assertNear(seen([1, 0]), [1.5, 1.5, 3.5, 3.5]);
  assertNear(seen([0, 1]), [2, 3, 2, 3]);
});

/**
 * Applies V-JEPA 2's 3D RoPE to a 16-dimensional head: four dimensions each for frame, row and column, with alternating
 * frequencies 1 and 1 / 100. The last four are unchanged.
 */
function turnedHead(head: readonly number[], at: readonly number[]): number[] {
  return head.map((value, i) => {
    const angle = (at[Math.floor(i / 4)] ?? 0) * (i % 2 === 0 ? 1 : 0.01);
    const partner = i % 2 === 0 ? -(head[i + 1] as number) : (head[i - 1] as number);
    return value * Math.cos(angle) + partner * Math.sin(angle);
  });
}

test('attention over video patches matches a 3D RoPE reference, with and without dropout', () => {
  const places = [0, 1].flatMap((frame) => [0, 1].flatMap((row) => [0, 1, 2].map((column) => [frame, row, column])));
  const vectors = places.map((_, place) => Array.from({ length: 32 }, (_, i) => Math.sin(i * i + 3 * place)));
  const expected = places.flatMap((_, place) =>
    [0, 16].map((from) => {
      const heads = vectors.map((vector, i) => turnedHead(vector.slice(from, from + 16), places[i] as number[]));
      const query = heads[place] as number[];
      const shares = heads.map((key) => Math.exp(tf.util.sum(key.map((one, i) => one * (query[i] as number))) / 4));
      return tf.util.sum(shares.map((share, value) => share * value)) / tf.util.sum(shares);
    }),
  );
  const inputs = [tf.tensor([vectors]), tf.tensor([vectors]), tf.tensor([places.map((_, value) => [value, value])])];
  const attended = (given: Given) => computed('Attention', { heads: 2, grid: [2, 2, 3] }, inputs, given).dataSync();
  const mask = () => tf.scalar(2);
  assertNear(attended({ mask }), expected);
  assertNear(
    attended({ mask, dropout: { rate: 0.5 } }),
    expected.map((value) => 2 * value),
  );
});

test('causal attention aligns the mask to the last key if there are fewer queries than keys', () => {
  const [queries, keys] = [tf.zeros([1, 2, 1]), tf.zeros([1, 5, 1])];
  const seen = (more: Settings) =>
    computed('Attention', { heads: 1, causal: true, ...more }, [queries, keys, counted(1, 5, 1)]).dataSync();
  assertNear(seen({}), [2.5, 3]);
  assertNear(seen({ window: 2 }), [3.5, 4.5]);
});

test('packed sequences do not attend to each other', () => {
  const [alike, text] = [tf.zeros([1, 6, 1]), tf.tensor([[7, 0, -1, 7, 7, 7]])];
  const seen = (apart: boolean) => computed('Attention', { heads: 1, apart }, [alike, alike, counted(1, 6, 1), text]);
  assertNear(seen(true).dataSync(), [1.5, 1.5, 3, 5, 5, 5]);
  assertNear(seen(false).dataSync(), Array(6).fill((1 + 2 + 4 + 5 + 6) / 5));
});

test('a 3D convolution pads the time axis by repeating the edge frames, or with zeros', () => {
  // Each digit of an output is one of the three frames in its window.
  const [x, kernel] = [counted(1, 5, 1, 1, 1), tf.tensor([100, 10, 1], [3, 1, 1, 1, 1])];
  for (const [config, expected] of [
    [{ time_padding: 'edge' }, [112, 123, 234, 345, 455]],
    [{ time_padding: 'edge', strides: [2, 1, 1] }, [112, 234, 455]],
    [{ time_padding: 'edge', dilation_rate: [2, 1, 1] }, [113, 124, 135, 245, 355]],
    [{ padding: 'same', strides: [2, 1, 1] }, [12, 234, 450]],
  ] as const) {
    const layer = { path: 'layer', kind: 'Conv3D', config: { filters: 1, kernel_size: [3, 1, 1], ...config } };
    assertNear(convolution.affine?.multiply(tf, { layer, x, kernel, isTaped: false }).dataSync() ?? [], expected);
  }
});

/** Runs a layer's linear operation. Returns the output, and the input channels of each convolution that it used. */
function multiplied(kind: string, config: Settings, product: Omit<AffineOperands, 'layer'>) {
  const convolved: number[] = [];
  const conv2d = (...given: Parameters<typeof tf.conv2d<tf.Tensor4D>>) => {
    convolved.push((given[0] as tf.Tensor4D).shape[3]);
    return tf.conv2d(...given);
  };
  const layer = { path: 'layer', kind, config };
  const output = kindOf(layer).affine?.multiply({ ...tf, conv2d } as typeof tf, { layer, ...product });
  return { values: output?.dataSync() ?? [], convolved };
}

// In TensorFlow, a row's rounding depends on its index in a matmul, but not in a convolution.
for (const [what, kind, config, places, isTaped, convolutions] of [
  ['a dense layer is a matmul', 'Dense', {}, [], false, 0],
  ['a batch-invariant dense layer is a convolution', 'Dense', { alike: true }, [], false, 1],
  ['a batch-invariant dense layer is a matmul in training', 'Dense', { alike: true }, [], true, 0],
  ['a trained 1x1 convolution is a matmul for a row of pixels', 'Conv2D', {}, [1, 2], true, 0],
  ['a trained 1x1 convolution is a matmul for a column of pixels', 'Conv2D', {}, [2, 1], true, 0],
  ['a trained 1x1 convolution is not lowered to a matmul for a single pixel', 'Conv2D', {}, [1, 1], true, 1],
  ['a frozen 1x1 convolution is not lowered to a matmul', 'Conv2D', {}, [1, 2], false, 1],
] as const) {
  test(what, () => {
    const [x, kernel] = [tf.ones([1, ...places, 2]), counted(...places.map(() => 1), 2, 3)];
    const { values, convolved } = multiplied(kind, config, { x, kernel, isTaped });
    assertNear(values.slice(-3), [5, 7, 9]);
    assert.equal(convolved.length, convolutions);
  });
}

test('a grouped convolution gives the correct output when small groups are batched into one call', () => {
  for (const [groups, inputs, bundles] of [
    [8, 16, [64, 64]],
    [6, 16, [48, 48]],
    [2, 80, [80, 80]],
  ] as const) {
    const [x, kernel] = [counted(1, 1, 1, groups * inputs), tf.fill([1, 1, inputs, groups], 1 / inputs)];
    const { values, convolved } = multiplied('Conv2D', { groups }, { x, kernel, isTaped: false });
    const means = Array.from({ length: groups }, (_, group) => group * inputs + (inputs + 1) / 2);
    assertNear(values, means);
    assert.deepEqual(convolved, bundles);
  }
});

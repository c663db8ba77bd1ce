import assert from 'node:assert/strict';
import { test } from 'node:test';
import { repeatsFrames, slidingLength } from './layer-config.ts';
import type { LayerKind } from './layer-kind.ts';
import { kindOf, layerKinds } from './layers.ts';
import { isOnlyInTraining } from './only-in-training.ts';
import { edgePadding, sameSliding } from './window.ts';

type Config = Readonly<Record<string, unknown>>;
const image = [8, 6, 4];
const clip = [5, 8, 6, 4];

function layerOf(kind: string, config: Config) {
  return { path: 'backbone/layer', kind, config };
}

// Output shapes derived from TensorFlow's rules.
const shapes: readonly (readonly [kind: string, Config, inputs: readonly number[][], output: readonly number[]])[] = [
  ['Conv2D', { filters: 5, kernel_size: 3 }, [image], [6, 4, 5]],
  ['Conv2D', { filters: 5, kernel_size: 3, strides: 2 }, [image], [3, 2, 5]],
  ['Conv2D', { filters: 5, kernel_size: [3, 1], strides: [4, 1], padding: 'same' }, [image], [2, 6, 5]],
  ['Conv2D', { filters: 5, kernel_size: 3, dilation_rate: 2 }, [image], [4, 2, 5]],
  ['Conv3D', { filters: 2, kernel_size: 3 }, [clip], [3, 6, 4, 2]],
  ['Conv3D', { filters: 2, kernel_size: 3, time_padding: 'edge' }, [clip], [5, 6, 4, 2]],
  ['DepthwiseConv2D', { kernel_size: 3, depth_multiplier: 2 }, [image], [6, 4, 8]],
  ['MaxPooling2D', {}, [image], [4, 3, 4]],
  ['MaxPooling2D', { pool_size: 3 }, [image], [2, 2, 4]],
  ['AveragePooling2D', { pool_size: 3, strides: 1, padding: 'same' }, [image], [8, 6, 4]],
  ['GlobalAveragePooling2D', { keepdims: true }, [image], [1, 1, 4]],
  ['GlobalMaxPooling2D', {}, [image], [4]],
  [
    'ZeroPadding2D',
    {
      padding: [
        [1, 2],
        [0, 3],
      ],
    },
    [image],
    [11, 9, 4],
  ],
  [
    'Cropping2D',
    {
      cropping: [
        [1, 2],
        [0, 3],
      ],
    },
    [image],
    [5, 3, 4],
  ],
  ['Cropping2D', {}, [image], [6, 4, 4]],
  ['Flatten', {}, [image], [192]],
  ['Reshape', { target_shape: [-1, 8] }, [image], [24, 8]],
  ['Add', {}, [image, [1, 1, 4]], image],
  ['Concatenate', {}, [image, [8, 6, 3]], [8, 6, 7]],
  ['Concatenate', { axis: 1 }, [clip, [2, 8, 6, 4]], [7, 8, 6, 4]],
  ['Dense', { units: 7 }, [[6, 4]], [6, 7]],
  ['Conv2D', { filters: 6, kernel_size: 3, groups: 2, strides: [2, 1] }, [image], [3, 4, 6]],
  ['Permute', { dims: [3, 1, 2] }, [image], [4, 8, 6]],
  ['Roll', { shift: [1, -2, 3] }, [image], image],
  ['Clip', { min: 1, max: 1 }, [image], image],
  ['Dropout', { rate: 0 }, [image], image],
  ['Softmax', { axis: [3] }, [image], image],
  ['Take', { axis: 1, indices: [5, 0, 5] }, [image], [8, 3, 4]],
  ['Reduction', { operation: 'mean', axes: [0, 2] }, [image], [1, 6, 1]],
  ['MatrixProduct', {}, [image, [8, 4, 3]], [8, 6, 3]],
  ['MatrixProduct', { transposed: true }, [image, [8, 3, 4]], [8, 6, 3]],
  ['JoinWindows', { windows: 3 }, [[5, 1, 1, 4]], [1, 15, 4]],
];

test('layers have the shapes that TensorFlow gives them', () => {
  for (const [kind, config, inputs, output] of shapes) {
    const layer = layerOf(kind, config);
    assert.deepEqual(kindOf(layer).outputShape(layer, inputs), output, `${kind} ${JSON.stringify(config)}`);
  }
});

test("a layer's weight shapes are derived from its input channels", () => {
  const weightsOf = (kind: string, config: Config, input: readonly number[]) => {
    const layer = layerOf(kind, config);
    return kindOf(layer)
      .weights?.(layer, [input])
      .map(({ name, shape }) => `${name} ${shape.join('x')}`);
  };
  const window = { kernel_size: [3, 2] };
  assert.deepEqual(weightsOf('Conv2D', { ...window, filters: 5 }, image), ['kernel 3x2x4x5', 'bias 5']);
  assert.deepEqual(weightsOf('Conv2D', { ...window, filters: 8, groups: 4, use_bias: false }, image), [
    'kernel 3x2x1x8',
  ]);
  assert.deepEqual(weightsOf('DepthwiseConv2D', { ...window, depth_multiplier: 2 }, image), [
    'depthwise_kernel 3x2x4x2',
    'bias 8',
  ]);
  assert.deepEqual(weightsOf('SeparableConv2D', { ...window, filters: 5, depth_multiplier: 2 }, image), [
    'depthwise_kernel 3x2x4x2',
    'pointwise_kernel 1x1x8x5',
    'bias 5',
  ]);
  assert.deepEqual(weightsOf('BatchNormalization', { scale: false }, image), [
    'beta 4',
    'moving_mean 4',
    'moving_variance 4',
  ]);
});

test('exported Keras configs spell out defaults, which differ between Keras versions', () => {
  const keras = (kind: string, config: Config = {}) => {
    const layer = layerOf(kind, config);
    return kindOf(layer).keras(layer);
  };
  assert.deepEqual(keras('LeakyReLU'), { alpha: 0.3 });
  assert.deepEqual(keras('LeakyReLU', { negative_slope: 0.1 }), { alpha: 0.1 });
  assert.deepEqual(keras('ReLU'), { max_value: null, negative_slope: 0, threshold: 0 });
  const { momentum, epsilon } = keras('BatchNormalization') as { momentum: number; epsilon: number };
  assert.deepEqual([momentum, epsilon], [0.99, 0.001]);
  assert.deepEqual(keras('MaxPooling2D', { pool_size: 3 }).strides, [3, 3]);
  assert.deepEqual(keras('Attention', { heads: 2 }), { heads: 2, causal: false });
});

test('each standard layer is exported with the expected Keras config', () => {
  const last = { data_format: 'channels_last' };
  const sliding = { kernel_size: [3, 2], strides: [2, 1], padding: 'same', dilation_rate: [1, 4], ...last };
  const convolving = { ...sliding, activation: 'relu', use_bias: false };
  const sides = [[0, 1], [2, 3]]; // biome-ignore format: two pairs
  const own: Readonly<Record<string, Config>> = {
    Conv2D: { ...convolving, filters: 6, groups: 2 },
    DepthwiseConv2D: { ...convolving, depth_multiplier: 2 },
    SeparableConv2D: { ...convolving, filters: 6, depth_multiplier: 2 },
    Dense: { units: 5, activation: 'tanh', use_bias: false },
    BatchNormalization: { axis: -1, momentum: 0.9, epsilon: 1e-5, center: false, scale: true },
    LayerNormalization: { axis: -1, epsilon: 1e-5, center: true, scale: true },
    Normalization: { axis: -1, mean: [1, 2], variance: [3, 4] },
    Rescaling: { scale: 2, offset: -1 },
    ReLU: { max_value: 6, negative_slope: 0.1, threshold: 0.5 },
    AveragePooling2D: { pool_size: [3, 2], strides: [2, 1], padding: 'same', ...last },
    GlobalMaxPooling2D: { keepdims: true, ...last },
    Dropout: { rate: 0.2, noise_shape: [null, 1], seed: null },
    Concatenate: { axis: 1 },
    Activation: { activation: 'mish' },
    Softmax: { axis: -1 },
    Permute: { dims: [2, 1] },
    Reshape: { target_shape: [-1, 2] },
    ZeroPadding2D: { padding: sides, ...last },
    Cropping2D: { cropping: sides, ...last },
  };
  for (const [kind, config] of Object.entries(own)) {
    const layer = layerOf(kind, { ...config, trainable: false });
    assert.deepEqual(kindOf(layer).keras(layer), config, kind);
  }
});

test('"same" padding gives ceil(size / stride) outputs, and puts any odd padding pixel at the end', () => {
  assert.equal(slidingLength(7, 3, { stride: 2, padding: 'same' }), 4);
  assert.equal(slidingLength(8, 3, { stride: 2, padding: 'valid' }), 3);
  assert.deepEqual(sameSliding(6, 3, 2), { pad: [0, 1], inside: [3, 3, 2] });
  assert.deepEqual(sameSliding(3, 3, 1), { pad: [1, 1], inside: [2, 3, 2] });
  assert.deepEqual(sameSliding(5, 3, 2), { pad: [1, 1], inside: [2, 3, 2] });
  assert.deepEqual(sameSliding(4, 1, 2), { pad: [0, 0], inside: [1, 1] });
  assert.deepEqual([3, 4, 1].map(edgePadding), [
    [1, 1],
    [1, 2],
    [0, 0],
  ]);
  assert.equal(repeatsFrames(layerOf('Conv3D', {})), false);
});

test('Keras layers such as RandomFlip count as training-only augmentation, but RandomCrop and Dropout do not', () => {
  assert.deepEqual(['RandomFlip', 'GaussianNoise', 'RandomCrop', 'Dropout'].map(isOnlyInTraining), [
    true,
    true,
    false,
    false,
  ]);
});

test('Keras augmentation and noise layers are classified as training-only', () => {
  const random = `Brightness ColorDegeneration ColorJitter Contrast ElasticTransform Erasing Flip GaussianBlur Grayscale
    Height Hue Invert Perspective Posterization Rotation Saturation Sharpness Shear Translation Width Zoom`;
  const others = `RandAugment AugMix MixUp CutMix Solarization GaussianNoise GaussianDropout AlphaDropout
    SpatialDropout2D ActivityRegularization`;
  for (const kind of [...random.split(/\s+/).map((name) => `Random${name}`), ...others.split(/\s+/)]) {
    assert.ok(isOnlyInTraining(kind), kind);
  }
});

test("the exported Keras config of a text or tensor-operation layer contains only that layer's own options", () => {
  const own: Readonly<Record<string, Config>> = {
    Embedding: { input_dim: 9, output_dim: 4 },
    Positions: { input_dim: 9, offset: 2 },
    TokenTypes: { input_dim: 2, separator: 7 },
    TiedDense: { units: 9, of: 'tokens', cap: 30 },
    TakeRow: { row: 1 },
    TakeToken: { place: 2 },
    Roll: { shift: [1, -2] },
    WindowAttention: { heads: 4, window: [2, 3], windows: [5, 6], wrapped: [0, 1] },
    ResponseNormalization: { epsilon: 1e-4 },
    Attention: { heads: 4, causal: true, key_heads: 2, grid: [1, 2, 3], window: 5, scale: 0.5, cap: 50 },
    RMSNormalization: { axis: -1, epsilon: 1e-5, heads: 2, offset: 1 },
    AttentivePooling: { heads: 2 },
    JoinWindows: { windows: 3 },
    Pointwise: { function: 'erf' },
    Clip: { min: -1, max: 2 },
    Table: { table: [2, 3], learns: true },
    Arithmetic: { operation: 'sub', table: [3], learns: false, reversed: true },
    Take: { axis: 1, indices: [2, 0] },
    Reduction: { operation: 'max', axes: [0] },
    MatrixProduct: { transposed: true },
  };
  for (const [kind, config] of Object.entries(own)) {
    const layer = layerOf(kind, { ...config, block: 'encoder.0' });
    assert.deepEqual(kindOf(layer).keras(layer), config, kind);
  }
});

test('position embedding and RoPE layers accept a sequence of exactly the maximum length', () => {
  for (const layer of [layerOf('Positions', { input_dim: 8, offset: 2 }), layerOf('Rotary', { heads: 2, places: 6 })]) {
    assert.deepEqual(kindOf(layer).outputShape(layer, [[6, 4]]), [6, 4]);
  }
});

test('each layer type declares the right capabilities, such as accepting several inputs', () => {
  const kindsWith = (trait: keyof LayerKind) =>
    new Set(Object.keys(layerKinds).filter((kind) => layerKinds[kind]?.[trait]));
  const ofAxes = ['Take', 'Table', 'Arithmetic', 'Reduction', 'MatrixProduct'];
  const ofTexts = ['Positions', 'TokenTypes', 'Rotary', 'Attention', 'TakeRow', 'TakeToken', 'TiedDense'];
  const ofMaps = ['AttentivePooling', 'JoinWindows', 'WindowAttention', 'Scale', 'ResponseNormalization', 'Roll'];
  for (const [trait, kinds] of [
    [
      'isCustom',
      [...ofAxes, ...ofTexts, ...ofMaps, 'MeanTokens', 'Standardization', 'RMSNormalization', 'Pointwise', 'Clip'],
    ],
    ['countsAxes', ofAxes],
    ['takesList', ['Add', 'Multiply', 'Concatenate']],
    ['random', ['Dropout']],
    ['dropsItself', ['Attention']],
    ['joinsSamples', ['JoinWindows']],
  ] as const) {
    assert.deepEqual(kindsWith(trait), new Set<string>(kinds), trait);
  }
});

test('each layer weight has the expected role: kernel, bias, gamma, beta or moving statistic', () => {
  for (const [kind, config, roles] of [
    ['Dense', { units: 2 }, 'kernel bias'],
    ['SeparableConv2D', { filters: 2, kernel_size: 1 }, 'kernel kernel bias'],
    ['DepthwiseConv2D', { kernel_size: 1 }, 'kernel bias'],
    ['BatchNormalization', {}, 'gamma beta movingMean movingVariance'],
    ['Normalization', {}, 'movingMean movingVariance'],
    ['LayerNormalization', {}, 'gamma beta'],
    ['RMSNormalization', {}, 'gamma'],
    ['ResponseNormalization', {}, 'gamma beta'],
    ['AttentivePooling', { heads: 2 }, 'kernel kernel bias'],
    ['WindowAttention', { heads: 2, window: 2, windows: 1 }, 'bias'],
    ['Table', { table: [2], learns: true }, 'beta'],
    ['Table', { table: [2] }, 'movingMean'],
  ] as const) {
    const layer = layerOf(kind, config);
    const weights = kindOf(layer).weights?.(layer, [image]) ?? [];
    assert.equal(weights.map(({ role }) => role).join(' '), roles, kind);
  }
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { builtinNames } from '@thaw/graph/builtin-models.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import { blocksOf } from '@thaw/graph/stages/blocks.ts';
import { selectTrainable } from '@thaw/graph/stages/select.ts';
import { architectureOf, architectures } from './architectures.ts';
import { builtinTopology } from './builtin-model.ts';
import { type BuildOptions, roundedFilters } from './layer-builder.ts';
import { timmMobilenets, timmMobilenetV2 } from './mobilenet-v2.ts';

function built(name: string, options: Partial<BuildOptions> & { readonly published?: boolean } = {}): Graph {
  const architecture = architectureOf(name);
  assert.ok(architecture);
  const { size } = architecture;
  return architecture.build({ height: size, width: size, ...options });
}

/** Keras also counts a Normalization's sample count, which is not a weight in Thaw. */
function parametersAsKerasCounts({ layers }: Graph): number {
  const counters = layers.filter(({ kind }) => kind === 'Normalization').length;
  const sizes = layers.flatMap(({ weights }) => weights.map(({ shape }) => shape.reduce((a, b) => a * b, 1)));
  return sizes.reduce((sum, size) => sum + size, counters);
}

// From model.count_params() of keras.applications, with 1000 classes and without a classifier.
const cases: readonly (readonly [name: string, withoutTop: number, withTop: number, blocks: number])[] = [
  ['vgg16', 14_714_688, 138_357_544, 5],
  ['vgg19', 20_024_384, 143_667_240, 5],
  ['resnet50', 23_587_712, 25_636_712, 17],
  ['inceptionV3', 21_802_784, 23_851_784, 16],
  ['mobilenetV2', 2_257_984, 3_538_984, 20],
  ['efficientnetB0', 4_049_571, 5_330_571, 18],
];

test('the architecture tests cover every built-in architecture', () => {
  assert.deepEqual(
    cases.map(([name]) => name),
    builtinNames,
  );
});

for (const [name, withoutTop, withTop, blocks] of cases) {
  test(`${name} has as many parameters as in Keras`, () => {
    assert.equal(parametersAsKerasCounts(built(name)), withoutTop);
    const classifier = built(name, { classes: 1000 });
    assert.equal(parametersAsKerasCounts(classifier), withTop);
    assert.equal(classifier.layers.at(-1)?.config.activation, 'softmax');
  });

  test(`${name} is divided into ${blocks} blocks for unfreezing`, () => {
    const found = blocksOf(built(name));
    assert.equal(found.length, blocks, found.map((block) => block.name).join());
    assert.ok(selectTrainable(built(name), found[0]?.layers ?? []).tensors.length > 0);
  });
}

test('MobileNetV2 pads its strided convolutions as Keras does, for odd and even image sizes', () => {
  const paddingAt = (size: number): unknown =>
    built('mobilenetV2', { height: size, width: 224 }).layers.find(({ path }) => path === 'backbone/block_1_pad')
      ?.config.padding;
  assert.deepEqual(paddingAt(224), [[0, 1], [0, 1]]); // biome-ignore format: one pair an axis
  assert.deepEqual(paddingAt(225), [[1, 1], [0, 1]]); // biome-ignore format: one pair an axis
});

test('EfficientNet includes the input rescaling that the official Keras weights expect', () => {
  const scales = (published: boolean): unknown[] =>
    built('efficientnetB0', { published })
      .layers.filter(({ kind }) => kind === 'Rescaling')
      .map(({ path, config }) => [path, config.scale]);
  assert.deepEqual(scales(false), [['backbone/rescaling', 1 / 255]]);
  assert.deepEqual(scales(true), [
    ['backbone/rescaling', 1 / 255],
    ['backbone/rescaling_1', [1 / Math.sqrt(0.229), 1 / Math.sqrt(0.224), 1 / Math.sqrt(0.225)]],
  ]);
});

test('input normalization statistics are never trainable', () => {
  const { tensors } = selectTrainable(built('efficientnetB0'), ['**']);
  assert.equal(tensors.filter(({ name }) => name.startsWith('backbone/normalization/')).length, 0);
  assert.throws(() => selectTrainable(built('efficientnetB0'), ['backbone/normalization']), /matches no layer/);
});

test('each architecture has the image size and pixel normalization that Keras uses', () => {
  const wants = Object.entries(architectures).map(([name, { size, preprocessing }]) => {
    const { channelOrder, scale, mean } = preprocessing;
    // Black and white in the first channel (red, or blue for BGR).
    const seen = [0, 255].map(
      (byte) => Math.round((100 * (byte * scale - (mean[0] ?? 0))) / (preprocessing.std[0] ?? 1)) / 100,
    );
    return [name, size, channelOrder, ...seen];
  });
  assert.deepEqual(wants, [
    ['vgg16', 224, 'bgr', -103.94, 151.06],
    ['vgg19', 224, 'bgr', -103.94, 151.06],
    ['resnet50', 224, 'bgr', -103.94, 151.06],
    ['inceptionV3', 299, 'rgb', -1, 1],
    ['mobilenetV2', 224, 'rgb', -1, 1],
    ['efficientnetB0', 224, 'rgb', 0, 255],
  ]);
  const { torch } = architectures.resnet50;
  assert.deepEqual(
    torch.preprocessing.mean.map((value) => Number(value.toFixed(3))),
    [0.485, 0.456, 0.406],
  );
});

/** The distinct settings across all layers of a kind. */
function settingsOf(graph: Graph, kind: string, key: string): unknown[] {
  return [...new Set(graph.layers.filter((layer) => layer.kind === kind).map(({ config }) => config[key]))];
}

// From model.summary() of keras.applications. Neither strides nor sums change the number of parameters.
const summaries = {
  vgg16: [0, { block1_pool: [112, 112, 64], block4_conv3: [28, 28, 512], block5_pool: [7, 7, 512] }],
  resnet50: [16, { conv1_pad: [230, 230, 3], pool1_pad: [114, 114, 64], conv2_block3_out: [56, 56, 256], conv3_block1_1_conv: [28, 28, 128], conv5_block3_out: [7, 7, 2048] }],
  inceptionV3: [0, { conv2d: [149, 149, 32], conv2d_2: [147, 147, 64], conv2d_4: [71, 71, 192], mixed2: [35, 35, 288], mixed7: [17, 17, 768], mixed10: [8, 8, 2048] }],
  mobilenetV2: [10, { Conv1: [112, 112, 32], block_1_pad: [113, 113, 96], block_5_add: [28, 28, 32], block_12_add: [14, 14, 96], out_relu: [7, 7, 1280] }],
  efficientnetB0: [9, { stem_conv_pad: [225, 225, 3], block3a_dwconv_pad: [59, 59, 144], block4c_add: [14, 14, 80], block5c_add: [14, 14, 112], top_activation: [7, 7, 1280] }],
} as const; // biome-ignore format: a table

for (const [name, [sums, shapes]] of Object.entries(summaries)) {
  test(`${name} has the same feature map sizes and ${sums} Add layers as in Keras`, () => {
    const { layers } = built(name);
    const shapeOf = (layer: string) => layers.find(({ path }) => path === `backbone/${layer}`)?.outputShape;
    assert.deepEqual(Object.fromEntries(Object.keys(shapes).map((layer) => [layer, shapeOf(layer)])), shapes);
    assert.equal(layers.filter(({ kind }) => kind === 'Add').length, sums);
  });
}

test('built-in architectures use the same BatchNorm epsilon and activations as Keras', () => {
  for (const [name, kind, key, expected] of [
    ['vgg16', 'Conv2D', 'activation', ['relu']],
    ['resnet50', 'BatchNormalization', 'epsilon', [1.001e-5]],
    ['resnet50', 'Activation', 'activation', ['relu']],
    ['inceptionV3', 'BatchNormalization', 'epsilon', [1e-3]],
    ['inceptionV3', 'Activation', 'activation', ['relu']],
    ['mobilenetV2', 'BatchNormalization', 'epsilon', [1e-3]],
    ['mobilenetV2', 'ReLU', 'max_value', [6]],
    ['efficientnetB0', 'BatchNormalization', 'epsilon', [1e-3]],
    ['efficientnetB0', 'Activation', 'activation', ['swish']],
    ['efficientnetB0', 'Conv2D', 'activation', [undefined, 'swish', 'sigmoid']],
  ] as const) {
    assert.deepEqual(settingsOf(built(name), kind, key), expected, `${name}: ${key}`);
  }
});

test('EfficientNet’s stochastic depth rate increases linearly with block depth', () => {
  const withSums = [2, 4, 6, 7, 9, 10, 12, 13, 14];
  assert.deepEqual(
    settingsOf(built('efficientnetB0'), 'Dropout', 'rate'),
    withSums.map((block) => (0.2 * block) / 16),
  );
});

test('InceptionV3’s factorized kernels and concatenated branches are in Keras order', () => {
  const { layers } = built('inceptionV3');
  const windows = layers
    .map(({ config }) => String(config.kernel_size))
    .filter((size) => /^(1,[37]|[37],1)$/.test(size));
  assert.equal(windows.join(' '), `${'1,7 7,1 7,1 1,7 7,1 1,7 '.repeat(4)}1,7 7,1${' 1,3 3,1'.repeat(4)}`);
  const layerAt = (wanted: string) => layers.find(({ path }) => path === wanted);
  const branchesOf = (join: string) =>
    layerAt(`backbone/${join}`)
      ?.inputs.map((input) => layerAt(input)?.outputShape.at(-1))
      .join(' ');
  assert.deepEqual(['mixed0', 'mixed3', 'mixed8', 'mixed9'].map(branchesOf), [
    '64 64 96 32',
    '384 96 288',
    '320 192 768',
    '320 768 768 192',
  ]);
});

test('the official EfficientNet weights can be told apart from other EfficientNet weights', () => {
  const arePublished = (...variance: number[]) =>
    architectures.efficientnetB0.arePublished(
      new Map([['backbone/normalization/variance', { shape: [3], data: Float32Array.from(variance) }]]),
    );
  assert.deepEqual([arePublished(0.2295, 0.2235, 0.225), arePublished(0.229, 0.224, 0.227)], [true, false]);
  assert.equal(architectures.efficientnetB0.arePublished(new Map()), false);
});

test('a width multiplier gives channel counts that are multiples of 8', () => {
  assert.deepEqual(
    [2, 11, 12, 35, 36].map((wanted) => roundedFilters(wanted)),
    [8, 16, 16, 32, 40],
  );
  assert.equal(roundedFilters(10, 0.8), 8);
});

test('a built-in model takes its input size from the dataset, with the standard size as fallback', () => {
  const sizeFor = (...inputShape: number[]) => builtinTopology('vgg16', inputShape).graph.layers[0]?.outputShape.join();
  assert.deepEqual([sizeFor(32, 64, 3), sizeFor(8, 32, 64, 3), sizeFor()], ['32,64,3', '32,64,3', '224,224,3']);
});

// From model.summary() of keras.applications with its classifier. Layers without weights change no number of parameters.
for (const [name, count, end] of [
  ['vgg16', 23, 'MaxPooling2D Flatten Dense Dense Dense'],
  ['vgg19', 26, 'MaxPooling2D Flatten Dense Dense Dense'],
  ['resnet50', 177, 'Activation GlobalAveragePooling2D Dense'],
  ['inceptionV3', 313, 'Concatenate GlobalAveragePooling2D Dense'],
  ['mobilenetV2', 156, 'ReLU GlobalAveragePooling2D Dense'],
  ['efficientnetB0', 240, 'Activation GlobalAveragePooling2D Dropout Dense'],
] as const) {
  test(`${name} has ${count} layers as in Keras, none of them unused`, () => {
    const { layers, output } = built(name, { classes: 1000 });
    const read = new Set([output, ...layers.flatMap(({ inputs }) => inputs)]);
    const last = layers.slice(-end.split(' ').length).map(({ kind }) => kind);
    assert.deepEqual([layers.length, read.size, last.join(' ')], [count, count, end]);
  });
}

test('each MobileNetV2 variant has the same channel and block counts as in timm', () => {
  const sizes = Object.entries(timmMobilenets).map(([name, variant]) => {
    const { layers } = timmMobilenetV2(variant, { height: 32, width: 32 });
    const convolutions = layers.filter(({ path, kind }) => kind === 'Conv2D' && /(Conv1|_project|Conv_1)$/.test(path));
    const filters = convolutions.map(({ config }) => config.filters);
    return `${name}: ${filters[0]}, ${filters.length - 2} blocks up to ${filters.at(-2)}, ${filters.at(-1)}`;
  });
  assert.deepEqual(sizes, [
    'mobilenetv2_050: 16, 17 blocks up to 160, 1280',
    'mobilenetv2_100: 32, 17 blocks up to 320, 1280',
    'mobilenetv2_110d: 32, 22 blocks up to 352, 1280',
    'mobilenetv2_120d: 32, 26 blocks up to 384, 1280',
    'mobilenetv2_140: 48, 17 blocks up to 448, 1792',
  ]);
});

test('an Object.prototype property such as "constructor" is not mistaken for an architecture name', () => {
  assert.equal(architectureOf('constructor'), undefined);
});

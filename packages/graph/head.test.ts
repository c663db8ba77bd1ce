import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ErrorCode } from '@thaw/common/errors/catalogue.ts';
import { readLayersModel } from '@thaw/models/keras/layers-model.ts';
import { convolution, functional, kerasInput, kerasLayer } from '../../test/support/fixtures/keras-topology.ts';
import { tinyGraph, tinyOutput } from '../../test/support/fixtures/tiny-graph.ts';
import type { Graph } from './graph.ts';
import { type HeadLayer, headInput, headNames, initialHeadWeights, replaceHead } from './head.ts';
import { layerChain } from './testing/layer-chain.ts';

const pooling: HeadLayer = { kind: 'globalAveragePooling' };
const dense: HeadLayer = { kind: 'dense', units: 5, activation: 'relu', useBias: true };

/** [name, shape] of the layers that a head becomes on the tiny model's 6 x 6 x 16. */
const headOf = (...head: HeadLayer[]): (readonly [string, readonly number[]])[] =>
  tinyGraph({ head: [...head, tinyOutput] })
    .layers.filter(({ path }) => path.startsWith('head/'))
    .map(({ path, outputShape }) => [path.slice(5), outputShape]);

test('each kind of head layer gets the expected name and output shape', () => {
  for (const [head, expected] of [
    [[pooling], [['global_average_pooling', [16]]]],
    [[{ kind: 'globalMaxPooling' }], [['global_max_pooling', [16]]]],
    [[{ kind: 'flatten' }], [['flatten', [576]]]],
    [
      [pooling, dense, dense],
      [
        ['global_average_pooling', [16]],
        ['dense', [5]],
        ['dense_1', [5]],
      ],
    ],
    [
      [pooling, { kind: 'dropout', rate: 0.5 }],
      [
        ['global_average_pooling', [16]],
        ['dropout', [16]],
      ],
    ],
    [
      [{ kind: 'batchNormalization', momentum: 0.9, epsilon: 1e-3 }, pooling],
      [
        ['batch_normalization', [6, 6, 16]],
        ['global_average_pooling', [16]],
      ],
    ],
    [
      [{ kind: 'activation', activation: 'relu' }, pooling],
      [
        ['activation', [6, 6, 16]],
        ['global_average_pooling', [16]],
      ],
    ],
  ] as const) {
    assert.deepEqual(headOf(...head), [...expected, ['output', [3]]]);
  }
});

test('head layers of the same kind get numbered names', () => {
  assert.deepEqual(headNames(['dense', 'dropout', 'dense', 'dense']), ['dense', 'dropout', 'dense_1', 'dense_2']);
});

test('replacing the head removes the old classifier and every layer after the chosen backbone output', () => {
  assert.deepEqual(
    tinyGraph({ cut: 'block2_relu' }).layers.map(({ path }) => path),
    [
      ...['input_1', 'block1_conv', 'block1_bn', 'block1_relu', 'block2_conv', 'block2_bn', 'block2_relu'].map(
        (name) => `backbone/${name}`,
      ),
      'head/global_average_pooling',
      'head/output',
    ],
  );
});

test('a CNN built for a larger input size has larger feature maps but the same weight shapes', () => {
  const [small, large] = [tinyGraph(), tinyGraph({ size: 48 })];
  assert.deepEqual(large.layers.find(({ path }) => path === 'backbone/block3_conv')?.outputShape, [12, 12, 16]);
  assert.deepEqual(
    large.layers.map(({ weights }) => weights),
    small.layers.map(({ weights }) => weights),
  );
});

const refused: readonly (readonly [what: string, run: () => unknown, code: ErrorCode, message: RegExp])[] = [
  [
    'a dense layer on a feature map',
    () => headOf(dense),
    'HeadMismatch',
    /^head\/dense \(Dense\): .*\[6,6,16\].*globalAveragePooling/,
  ],
  [
    'no pooling before the output',
    () => headOf(),
    'HeadMismatch',
    /^head\/output \(Dense\): found an input of shape \[6,6,16\]; expected a vector/,
  ],
  [
    'pooling a vector',
    () => headOf(pooling, pooling),
    'HeadMismatch',
    /^head\/global_average_pooling_1 \(GlobalAveragePooling2D\): found an input of shape \[16\]; expected \[height, width, channels\]/,
  ],
  [
    'a layer with too many parameters',
    () => headOf(pooling, { ...dense, units: 1_000_000_000 }),
    'HeadMismatch',
    /^head\/dense \(Dense\): found 17000000000 parameters .*at most 500000000:/,
  ],
  [
    'a misspelt cut',
    () => tinyGraph({ cut: 'block3_cnov' }),
    'JobInvalid',
    /^spec\.model\.cut: there is no layer "block3_cnov"; .*include block3_conv/,
  ],
  [
    'a misspelt cut far from the end',
    () => tinyGraph({ cut: 'block1_cnov' }),
    'JobInvalid',
    /include block1_conv, \w+, \w+$/,
  ],
  ['an LM head on an image model', () => headOf({ kind: 'vocabulary' }), 'ModelInvalid', /without token embeddings/],
  [
    'an unknown cut without a close match',
    () => tinyGraph({ cut: 'zzzzzzzzzzzz' }),
    'JobInvalid',
    /include block3_conv, avg_pool, predictions$/,
  ],
];

for (const [what, run, code, message] of refused) {
  test(`replacing the head fails for ${what}`, () => {
    assert.throws(run, { code, message });
  });
}

test('an input size that would change weight shapes is rejected', () => {
  const graph = readLayersModel(
    functional([
      kerasInput(),
      convolution('conv', ['input']),
      kerasLayer('Flatten', 'flat', ['conv']),
      kerasLayer('Dense', 'fc', ['flat'], { units: 3 }),
    ]),
    { prefix: 'backbone' },
  ).graph;
  const options = { cut: 'fc', head: [tinyOutput], inputShape: [8, 8, 3] };
  assert.equal(replaceHead(graph, options).output, 'head/output');
  assert.throws(
    () => replaceHead(graph, { ...options, inputShape: [16, 16, 3] }),
    /backbone\/fc\/kernel .* model\.input\.size cannot be 16 x 16/,
  );
});

test('replacing the head fails if a head layer and a backbone layer would be exported under the same name', () => {
  const graph = readLayersModel(
    functional([kerasInput(), convolution('head_output', ['input']), kerasLayer('Flatten', 'flat', ['head_output'])]),
    { prefix: 'backbone' },
  ).graph;
  assert.throws(
    () => replaceHead(graph, { cut: 'flat', head: [tinyOutput], inputShape: [8, 8, 3] }),
    /found the layers backbone\/head_output and head\/output, .* "head_output"/,
  );
});

test('head weights are initialized deterministically, with Glorot uniform kernels and zero biases', () => {
  const norm: HeadLayer = { kind: 'batchNormalization', momentum: 0.9, epsilon: 1e-3 };
  const graph = tinyGraph({ head: [pooling, dense, norm, tinyOutput] });
  const weights = initialHeadWeights(graph, 7);
  const dataOf = (name: string, from = weights): Float32Array => from.get(`head/${name}`)?.data as Float32Array;
  const limit = Math.sqrt(6 / (16 + 5));
  assert.ok(dataOf('dense/kernel').every((value) => Math.abs(value) <= limit));
  assert.ok(Math.max(...dataOf('dense/kernel')) > 0.8 * limit && Math.min(...dataOf('dense/kernel')) < -0.8 * limit);
  for (const name of ['dense/bias', 'output/bias', 'batch_normalization/beta', 'batch_normalization/moving_mean'])
    assert.ok(dataOf(name).every((value) => value === 0));
  for (const name of ['batch_normalization/gamma', 'batch_normalization/moving_variance'])
    assert.ok(dataOf(name).every((value) => value === 1));
  assert.deepEqual(initialHeadWeights(graph, 7), weights);
  assert.notDeepEqual(dataOf('output/kernel', initialHeadWeights(graph, 8)), dataOf('output/kernel'));
  const without = initialHeadWeights(tinyGraph({ head: [pooling, dense, tinyOutput] }), 7);
  assert.deepEqual(dataOf('output/kernel', without), dataOf('output/kernel'));
});

test('head layers are built with the settings from the job file', () => {
  const trunk = layerChain([4, 4, 3], ['relu', 'ReLU']);
  const normal = { class_name: 'TruncatedNormal', config: { stddev: 0.02 } };
  const layers: readonly (readonly [HeadLayer, object])[] = [
    [
      { kind: 'convolution', filters: 2, size: 3, activation: 'relu' },
      { filters: 2, kernel_size: [3, 3], padding: 'same', activation: 'relu' },
    ],
    [
      { kind: 'batchNormalization', momentum: 0.9, epsilon: 0.01 },
      { axis: -1, momentum: 0.9, epsilon: 0.01, center: true, scale: true },
    ],
    [{ kind: 'activation', activation: 'tanh' }, { activation: 'tanh' }],
    [pooling, {}],
    [{ kind: 'dropout', rate: 0.25 }, { rate: 0.25 }],
    [
      { ...dense, useBias: false },
      { units: 5, activation: 'relu', use_bias: false },
    ],
    [
      { ...dense, deviation: 0.02 },
      { units: 5, activation: 'relu', use_bias: true, kernel_initializer: normal },
    ],
    [
      { kind: 'rescaling', scale: 20, offset: 3 },
      { scale: 20, offset: 3 },
    ],
  ];
  const graph = replaceHead(trunk, { cut: 'relu', head: layers.map(([layer]) => layer), inputShape: [4, 4, 3] });
  assert.deepEqual(graph.layers.slice(0, 2), trunk.layers);
  assert.deepEqual(
    graph.layers.slice(2).map(({ config }) => config),
    layers.map(([, config]) => config),
  );
  assert.equal(headInput(graph), 'backbone/relu');
});

test("a rebuilt LM head keeps the pretrained model's weight tying and logit soft cap", () => {
  const tokens = ['tokens', 'Embedding', { input_dim: 9, output_dim: 2 }] as const;
  const softmax: HeadLayer = { kind: 'activation', activation: 'softmax' };
  const addedTo = (trunk: Graph, cut: string) =>
    replaceHead(trunk, { cut, head: [{ kind: 'vocabulary' }, softmax], inputShape: [4] })
      .layers.filter(({ path }) => path.startsWith('head/'))
      .map(({ config }) => config);
  const tied = { of: 'backbone/tokens', units: 9 };
  const capped = layerChain([4], tokens, ['predictions', 'TiedDense', { ...tied, cap: 30 }]);
  const own = layerChain([4], tokens, ['vocabulary', 'Dense', { units: 9 }]);
  assert.deepEqual(addedTo(layerChain([4], tokens), 'tokens'), [tied, { activation: 'softmax' }]);
  assert.deepEqual(addedTo(capped, 'tokens'), [{ ...tied, cap: 30 }, { activation: 'softmax' }]);
  assert.deepEqual(addedTo(own, 'vocabulary'), [{ activation: 'softmax' }]);
});

test('a head with more than 500 million parameters is rejected', () => {
  const wide = { ...dense, units: 25_000_000, useBias: false };
  const ending = (units: number) => tinyGraph({ head: [pooling, wide, { ...wide, units }] }).output;
  assert.equal(ending(4), 'head/output');
  assert.throws(() => ending(5), { message: /^head\/output \(Dense\): found 525000000 parameters/ });
});

test("head initialization creates weights only for the head's layers, not for the backbone", () => {
  assert.deepEqual([...initialHeadWeights(tinyGraph(), 7).keys()], ['head/output/kernel', 'head/output/bias']);
});

test('a new head can be stacked on a fine-tuned model, whose old head then becomes part of the backbone', () => {
  const source = layerChain([4], ['head/dense', 'Dense', { units: 3 }]);
  const graph = replaceHead(source, { cut: source.output, head: [dense], inputShape: [4] });
  assert.equal(headInput(graph), 'backbone/head/dense');
  assert.deepEqual([...initialHeadWeights(graph, 1).keys()].sort(), ['head/output/bias', 'head/output/kernel']);
});

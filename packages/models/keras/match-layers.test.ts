import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fc } from '../../../test/support/fast-check.ts';
import { convolution, functional, kerasInput, kerasLayer } from '../../../test/support/fixtures/keras-topology.ts';
import { readLayersModel } from './layers-model.ts';
import { matchLayers } from './match-layers.ts';
import { type StoredArray, type StoredLayer, snakeCase, splitCounter } from './stored-layer.ts';

/** A chain of convolutions of 3 to 4, then 4 to 4, filters. */
const chainOf = (...names: readonly string[]) =>
  readLayersModel(functional([kerasInput(), ...names.map((name, i) => convolution(name, [names[i - 1] ?? 'input']))]), {
    prefix: 'backbone',
  }).graph;

const array = (name: string, shape: readonly number[], value = 0): StoredArray => ({
  name,
  tensor: { shape, data: new Float32Array(shape.reduce((a, b) => a * b, 1)).fill(value) },
});

/** A stored convolution that its values identify. */
function stored(
  name: string | null,
  value: number,
  changes: Partial<StoredLayer> & { channels?: number } = {},
): StoredLayer {
  const { channels = 4, ...rest } = changes;
  const arrays = [array('kernel', [3, 3, channels, 4], value), array('bias', [4], value)];
  return { name, kind: null, counter: 0, location: `layers/${name}`, arrays, ...rest };
}

const first = { channels: 3 };

/** First value of each kernel, in the graph's order. */
const kernelsOf = (graph: ReturnType<typeof chainOf>, layers: readonly StoredLayer[]): (number | undefined)[] =>
  [...matchLayers(graph, layers, 'm.h5')].filter(([name]) => name.endsWith('kernel')).map(([, { data }]) => data[0]);

const matched: readonly (readonly [what: string, names: readonly string[], layers: readonly StoredLayer[]])[] = [
  ['explicit names, in any order', ['a', 'b', 'c'], [stored('c', 3), stored('a', 1, first), stored('b', 2)]],
  [
    'auto-generated names whose counters are shifted and overlap',
    ['conv2d', 'conv2d_1', 'conv2d_2'],
    [stored('conv2d_2', 2), stored('conv2d_1', 1, first), stored('conv2d_3', 3)],
  ],
  [
    'auto-generated names of which only the first matches',
    ['conv2d', 'conv2d_1'],
    [stored('conv2d_5', 2), stored('conv2d', 1, first)],
  ],
  [
    'auto-generated names, sorted numerically',
    ['conv2d', 'conv2d_1', 'conv2d_2'],
    [stored('conv2d_10', 2), stored('conv2d_11', 3), stored('conv2d_9', 1, first)],
  ],
  [
    'identical auto-generated names, in any order',
    ['conv2d_1', 'conv2d'],
    [stored('conv2d', 2), stored('conv2d_1', 1, first)],
  ],
  [
    'a mix of explicit and auto-generated names',
    ['stem', 'conv2d', 'conv2d_1'],
    [stored('conv2d_7', 3), stored('conv2d_6', 2), stored('stem', 1, first)],
  ],
  [
    'no stored names, by class and counter',
    ['a', 'b'],
    [stored(null, 2, { kind: 'conv2d', counter: 1 }), stored(null, 1, { kind: 'conv2d', counter: 0, ...first })],
  ],
  ['an extra outer model in the file', ['a', 'b'], [stored('outer/b', 2), stored('outer/a', 1, first)]],
  ['duplicate names, by full path', ['m/x/a', 'm/y/a'], [stored('m/y/a', 2), stored('m/x/a', 1, first)]],
  ['duplicate names, by outermost model', ['m/x/a', 'n/x/a'], [stored('n/a', 2), stored('m/a', 1, first)]],
  [
    'auto-generated names that restart in each nested model',
    ['m/conv2d', 'n/conv2d'],
    [stored('n/conv2d', 2), stored('m/conv2d', 1, first)],
  ],
  ['an extra weightless layer in the file', ['a'], [stored('pool', 0, { arrays: [] }), stored('a', 1, first)]],
];

for (const [what, names, layers] of matched) {
  test(`the weights in a Keras file are loaded into the right layers, given ${what}`, () => {
    assert.deepEqual(
      kernelsOf(chainOf(...names), layers),
      names.map((_, i) => i + 1),
    );
  });
}

test("stored arrays are assigned to a layer's weights by name, or by position if the names differ", () => {
  const bn = readLayersModel(functional([kerasInput(), kerasLayer('BatchNormalization', 'bn', ['input'])]), {
    prefix: 'backbone',
  }).graph;
  const valuesFor = (...names: string[]): (number | undefined)[] => {
    const arrays = names.map((name, i) => array(name, [3], i));
    return [...matchLayers(bn, [{ ...stored('bn', 0), arrays }], 'm').values()].map(({ data }) => data[0]);
  };
  assert.deepEqual(valuesFor('moving_variance', 'beta', 'moving_mean', 'gamma'), [3, 1, 2, 0]);
  assert.deepEqual(valuesFor('0', '1', '2', '3'), [0, 1, 2, 3]);
  assert.deepEqual(valuesFor('gamma', 'beta', 'running_mean', 'running_std'), [0, 1, 2, 3]);
  assert.throws(() => valuesFor('0', '1', '2'), /bn: found 3 arrays \(0 \[3\], .*expected gamma, beta, moving_mean/);
});

test('missing, unexpected and mismatched layers are reported together', () => {
  const layers = [stored('a', 1), stored('other', 2), stored(null, 3, { kind: 'dense', location: 'layers/dense' })];
  assert.throws(() => matchLayers(chainOf('a', 'b'), layers, 'm.h5'), {
    code: 'ModelInvalid',
    message:
      /^m\.h5: .*\n {2}backbone\/a\/kernel: .*\[3,3,4,4\].*\[3,3,3,4\]\n {2}backbone\/b .*missing \(kernel, bias\)\n {2}other .*no layer\n {2}layers\/dense .*no layer$/,
  });
});

test('loading weights fails if unnamed layers of nested models cannot be told apart', () => {
  const inner = stored(null, 1, { kind: 'conv2d', location: 'layers/functional/layers/conv2d', ...first });
  const outer = stored(null, 2, { kind: 'conv2d', location: 'layers/conv2d' });
  assert.throws(
    () => matchLayers(chainOf('a', 'b'), [inner, outer], 'm.h5'),
    /a is missing[\s\S]*layers\/conv2d .*no layer/,
  );
});

test('loading weights fails if the file has more auto-named layers (conv2d_N) than the model', () => {
  const layers = [1, 2, 3].map((n) => stored(`conv2d_${n}`, n, n === 1 ? first : {}));
  assert.throws(() => matchLayers(chainOf('conv2d', 'conv2d_1'), layers, 'm.h5'), /conv2d is missing/);
});

test('loading weights fails if a model layer has no unambiguous match in the weights file', () => {
  for (const [names, layers] of [
    [['a'], [stored('m/a', 1, first), stored('n/a', 2, first)]],
    [
      ['conv2d', 'conv2d_1'],
      [stored('m/conv2d_5', 1, first), stored('n/conv2d_5', 2)],
    ],
    [['conv2d'], [stored('conv2d_5', 1, { kind: 'dense', ...first })]],
    [['a'], [stored(null, 1, { kind: 'conv2d', counter: 1, ...first })]],
  ] as const) {
    assert.throws(() => matchLayers(chainOf(...names), layers, 'm.h5'), new RegExp(`backbone/${names[0]} is missing`));
  }
});

test('a weights file is rejected if it has weights for a parameterless layer such as ReLU', () => {
  const layers = [kerasInput(), convolution('a', ['input']), kerasLayer('ReLU', 'relu', ['a'])];
  const { graph } = readLayersModel(functional(layers), { prefix: 'backbone' });
  const file = [
    stored(null, 1, { kind: 'conv2d', ...first }),
    stored(null, 2, { kind: 're_lu', location: 'layers/re_lu' }),
  ];
  assert.throws(() => matchLayers(graph, file, 'm.h5'), {
    message: /^m\.h5: .*\n {2}layers\/re_lu .*no layer$/,
  });
});

test('weights of auto-named layers (conv2d_N) are matched in numeric order, whatever the first N is', () => {
  const counts = fc.record({ layers: fc.integer({ min: 1, max: 12 }), start: fc.nat(200) });
  fc.assert(
    fc.property(counts, fc.nat(11), ({ layers, start }, turn) => {
      const nameAt = (n: number): string => (n === 0 ? 'conv2d' : `conv2d_${n}`);
      const graph = chainOf(...Array.from({ length: layers }, (_, i) => nameAt(i)));
      const file = Array.from({ length: layers }, (_, i) => stored(nameAt(start + i), i, i === 0 ? first : {}));
      const turned = [...file.slice(turn % layers), ...file.slice(0, turn % layers)];
      assert.deepEqual(
        kernelsOf(graph, turned),
        file.map((_, i) => i),
      );
    }),
  );
});

test('layer class names are converted to snake case as in Keras', () => {
  const spelled = ['Conv2D', 'SeparableConv2D', 'BatchNormalization', 'ReLU', 'Dense', 'GlobalAveragePooling2D'];
  assert.deepEqual(spelled.map(snakeCase), [
    'conv2d',
    'separable_conv2d',
    'batch_normalization',
    're_lu',
    'dense',
    'global_average_pooling2d',
  ]);
  assert.deepEqual(['Conv2DTranspose', 'own>Layer'].map(snakeCase), ['conv2d_transpose', 'own_layer']);
  assert.deepEqual(splitCounter('conv2d_12'), { base: 'conv2d', counter: 12 });
  assert.deepEqual(splitCounter('conv2d'), { base: 'conv2d', counter: 0 });
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  convolution,
  functional,
  type KerasLayer,
  kerasInput,
  kerasLayer,
  sequential,
} from '../../../test/support/fixtures/keras-topology.ts';
import { readLayersModel } from './layers-model.ts';

const read = (model: unknown, inputShape?: readonly number[]) =>
  readLayersModel(model, { prefix: 'backbone', inputShape }).graph;
const inputsOf = (model: unknown): (readonly [string, readonly string[]])[] =>
  read(model).layers.map(({ path, inputs }) => [path, inputs]);

/** A layer of a Sequential has no name and no inbound nodes of its own. */
const listed = ({ class_name, config }: KerasLayer): KerasLayer => ({ class_name, config });

test('the layers of a Keras functional model are read in topological order', () => {
  const layers = [
    kerasLayer('Add', 'sum', ['left', 'right']),
    convolution('right', ['input']),
    convolution('left', ['input']),
    kerasInput(),
  ];
  assert.deepEqual(inputsOf(functional(layers, ['sum'])), [
    ['backbone/input', []],
    ['backbone/right', ['backbone/input']],
    ['backbone/left', ['backbone/input']],
    ['backbone/sum', ['backbone/left', 'backbone/right']],
  ]);
  assert.equal(read(functional(layers, ['sum'])).output, 'backbone/sum');
});

test('a Keras topology gives the same layer graph with or without the model_config wrapper', () => {
  const model = functional([kerasInput(), convolution('conv', ['input'])]);
  assert.deepEqual(read({ keras_version: '2', model_config: model }), read(model));
});

test('a Sequential is read as a chain of layers, with or without an InputLayer', () => {
  const layers = [convolution('a', []), convolution('b', [])].map(listed);
  const shape = { batch_input_shape: [null, 8, 8, 3] };
  const [first, ...rest] = layers as [KerasLayer, KerasLayer];
  const withShape = { ...first, config: { ...(first.config as object), ...shape } };
  const withLayer = [listed(kerasInput([8, 8, 3], 'a_input')), ...layers];
  const expected = [
    ['backbone/a_input', []],
    ['backbone/a', ['backbone/a_input']],
    ['backbone/b', ['backbone/a']],
  ];
  assert.deepEqual(inputsOf(sequential([withShape, ...rest])), expected);
  assert.deepEqual(inputsOf(sequential(withLayer)), expected);
  assert.deepEqual(inputsOf({ class_name: 'Sequential', config: withLayer }), expected);
});

test("the layers of a nested Keras model are inlined, prefixed with the nested model's name", () => {
  const inner = functional([kerasInput([8, 8, 3], 'inner_input'), convolution('conv', ['inner_input'])]);
  const nested = {
    ...kerasLayer('Functional', 'inner', ['first']),
    config: { ...(inner.config as object), name: 'inner' },
  };
  const block = sequential([listed(kerasInput([8, 8, 4])), listed(convolution('conv', []))], 'block');
  const model = functional([
    kerasInput(),
    convolution('first', ['input'], 3),
    nested,
    { ...block, name: 'block', inbound_nodes: [[['inner', 0, 0, {}]]] },
  ]);
  assert.deepEqual(inputsOf(model), [
    ['backbone/input', []],
    ['backbone/first', ['backbone/input']],
    ['backbone/inner/conv', ['backbone/first']],
    ['backbone/block/conv', ['backbone/inner/conv']],
  ]);
});

test("a model whose first layer is a nested model uses the nested model's input", () => {
  const inner = functional([kerasInput([8, 8, 3], 'inner_input'), convolution('conv', ['inner_input'])]);
  const model = sequential([
    { ...inner, config: { ...(inner.config as object), name: 'base' } },
    listed(kerasLayer('Flatten', 'flat', [])),
  ]);
  assert.deepEqual(inputsOf(model), [
    ['backbone/base/inner_input', []],
    ['backbone/base/conv', ['backbone/base/inner_input']],
    ['backbone/flat', ['backbone/base/conv']],
  ]);
});

test('Keras 3 import rejects a layer that is called with a number instead of a tensor', () => {
  const tensor = (name: string): object => ({
    class_name: '__keras_tensor__',
    config: { shape: [null, 8, 8, 4], dtype: 'float32', keras_history: [name, 0, 0] },
  });
  const called = (layer: KerasLayer, ...args: unknown[]): KerasLayer => ({
    ...layer,
    inbound_nodes: [{ args, kwargs: {} }],
  });
  const input = kerasLayer('InputLayer', 'input', [], { batch_shape: [null, 8, 8, 3] });
  const model = functional([
    input,
    called(convolution('a', []), tensor('input')),
    called(convolution('b', []), tensor('input')),
    called(kerasLayer('Add', 'sum', []), [tensor('a'), tensor('b')]),
  ]);
  assert.deepEqual(inputsOf(model).at(-1), ['backbone/sum', ['backbone/a', 'backbone/b']]);
  const constant = functional([input, called(convolution('a', []), 3)]);
  assert.throws(() => read(constant), /backbone\/a: found the argument 3; expected tensors only/);
});

test("dynamic input dimensions are set from the job's input size", () => {
  const model = functional([kerasInput([null, null, 3]), convolution('conv', ['input'])]);
  assert.deepEqual(read(model, [6, 10, 3]).layers.at(-1)?.outputShape, [6, 10, 4]);
  assert.throws(
    () => read(model),
    /batch_input_shape: found \[null,null,null,3\]; expected known sizes; set model\.input\.size/,
  );
});

test("the job's input size does not override the fixed input dimensions of a Keras model", () => {
  const shapeFor = (own: readonly (number | null)[], wanted: readonly number[]) =>
    read(functional([kerasInput(own)]), wanted).layers[0]?.outputShape;
  assert.deepEqual(shapeFor([8, null, 3], [6, 10, 3]), [8, 10, 3]);
  assert.deepEqual(shapeFor([null, null, 3], [4, 6, 10, 3]), [6, 10, 3]);
  assert.deepEqual(shapeFor([8, 8, 3], [16]), [8, 8, 3]);
  assert.throws(() => read(functional([kerasLayer('InputLayer', 'input', [])]), [8, 8, 3]), { code: 'ModelInvalid' });
});

test('a Keras 3 Sequential may declare its input shape on its first layer', () => {
  const model = sequential([listed(convolution('a', [], 4, { batch_shape: [null, 5, 7, 3] }))]);
  assert.deepEqual(read(model).layers.at(-1)?.outputShape, [5, 7, 4]);
});

const withInput = (...layers: KerasLayer[]): KerasLayer => functional([kerasInput(), ...layers]);
const shared = { ...convolution('conv', []), inbound_nodes: [[['input', 0, 0, {}]], [['conv', 0, 0, {}]]] };

const refused: readonly (readonly [what: string, model: unknown, message: RegExp])[] = [
  ['null', null, /the model: .*class_name and config/],
  ['an array', [], /found no class_name and config/],
  ['a config without a class', { config: {} }, /the model: found no class_name and config/],
  ['a shared layer', withInput(shared), /backbone\/conv: the layer is called 2 times; expected once/],
  ['layers in a cycle', withInput(convolution('a', ['b']), convolution('b', ['a'])), /backbone: .*cycle/],
  ['a missing input', withInput(convolution('a', ['nobody'])), /or an input is missing/],
  [
    'two outputs',
    functional([kerasInput(), convolution('a', ['input'])], ['a', 'input']),
    /backbone: found 2 outputs; expected 1/,
  ],
  ['no output', functional([kerasInput()], []), /backbone: found no output_layers; expected 1/],
  ['an output that is not a layer', functional([kerasInput()], ['nobody']), /backbone: .*output "nobody"/],
  [
    'two inputs',
    functional([kerasInput(), kerasInput([8, 8, 3], 'other'), kerasLayer('Add', 'sum', ['input', 'other'])]),
    /the model has 2 inputs \(backbone\/input, backbone\/other\); expected 1/,
  ],
  [
    'a duplicate layer name',
    sequential([listed(kerasInput()), listed(convolution('a', [])), listed(convolution('a', []))]),
    /backbone\/a: two layers have this name/,
  ],
  ['a model without layers', { class_name: 'Functional', config: {} }, /backbone: found no list of layers/],
  [
    'inbound_nodes that are not a list',
    withInput({ ...shared, inbound_nodes: {} }),
    /backbone\/conv: malformed inbound_nodes/,
  ],
  [
    'a call without arguments',
    withInput({ ...shared, inbound_nodes: [{}] }),
    /backbone\/conv: malformed inbound_nodes/,
  ],
  ['an empty Sequential', sequential([]), /backbone: a Sequential without layers/],
  [
    'a Sequential without a layer list',
    { class_name: 'Sequential', config: {} },
    /backbone: a Sequential without layers/,
  ],
  ['a config that is a string', { class_name: 'Functional', config: 'a' }, /the model: found no class_name and config/],
  ['a config that is null', { class_name: 'Functional', config: null }, /the model: found no class_name and config/],
  ['no list of outputs', { class_name: 'Model', config: { layers: [kerasInput()] } }, /found no output_layers/],
  ['an empty name', withInput(kerasLayer('Flatten', '', ['input'])), /backbone: a Flatten layer without a name/],
  ['a reference that is null', withInput({ ...shared, inbound_nodes: [[null]] }), /found the reference null; expected/],
  [
    'a layer without a name',
    withInput({ class_name: 'Flatten', config: {} }),
    /backbone: a Flatten layer without a name/,
  ],
  [
    'an unknown class',
    withInput(kerasLayer('Lambda', 'magic', ['input'])),
    /backbone\/magic: layer class "Lambda" is not supported; known classes: InputLayer, /,
  ],
  [
    'a class named like an Object.prototype key',
    withInput(kerasLayer('constructor', 'magic', ['input'])),
    /layer class "constructor" is not supported/,
  ],
  [
    'a custom class named like a Keras class',
    withInput({ ...convolution('own', ['input']), registered_name: 'my_package>Conv2D' }),
    /backbone\/own: layer class "my_package>Conv2D" is not supported/,
  ],
  [
    'a layer called with training=True (Keras 2)',
    withInput({ ...convolution('a', []), inbound_nodes: [[['input', 0, 0, { training: true }]]] }),
    /backbone\/a: .*training=True/,
  ],
  [
    'a layer called with training=True (Keras 3)',
    withInput({ ...convolution('a', []), inbound_nodes: [{ args: [], kwargs: { training: true } }] }),
    /backbone\/a: found a call with training=True/,
  ],
  [
    'too many layers',
    withInput(...Array.from({ length: 10_000 }, (_, i) => convolution(`c${i}`, ['input']))),
    /backbone: found 10001 layers; expected at most 10000$/,
  ],
  [
    'too many layers across nested models',
    sequential([
      listed(kerasInput()),
      ...Array.from({ length: 101 }, (_, i) => ({
        class_name: 'Sequential',
        config: {
          name: `s${i}`,
          layers: Array.from({ length: 100 }, (_, j) =>
            listed(kerasLayer('Activation', `a${j}`, [], { activation: 'relu' })),
          ),
        },
      })),
    ]),
    /found 10001 layers; expected at most 10000$/,
  ],
  [
    'malformed references',
    withInput({ ...convolution('a', []), inbound_nodes: [[[7, 0, 0]]] }),
    /backbone\/a: found the reference \[7,0,0\]; expected \["layer", 0, 0\]/,
  ],
];

for (const [what, model, message] of refused) {
  test(`reading a Keras topology fails for ${what}`, () => {
    assert.throws(() => read(model), { code: 'ModelInvalid', message });
  });
}

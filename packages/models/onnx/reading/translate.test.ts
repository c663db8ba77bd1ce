import assert from 'node:assert/strict';
import { test } from 'node:test';
import { imageInput } from './image-input.ts';
import { decodeModel, type OnnxModel } from './onnx-model.ts';
import { anOnnxFile, type NodeRow } from './testing/an-onnx-file.ts';
import { translate } from './translate.ts';

// The convolution has as many filters as the image has rows and columns.
const weights = {
  kernel: [8, 3, 1, 1],
  vector: [8],
  channels: [1, 8, 1, 1],
  deeper: [1, 1, 8, 1, 1],
  high: [],
  matrix: [8, 8],
  table: [1, 8, 8, 1],
};
const modelOf = (...nodes: readonly NodeRow[]): OnnxModel => decodeModel(anOnnxFile({ nodes, weights }), 'net.onnx');
const networkOf = (model: OnnxModel) =>
  translate(model, { input: imageInput(model, 'net.onnx'), size: [8, 8], files: new Map() });

function kindsOf(...nodes: readonly NodeRow[]): string[] {
  const [_input, ...layers] = networkOf(modelOf(...nodes)).graph.layers;
  return layers.map(({ kind }) => kind);
}

test('ONNX import fuses an Add into a Conv only if it is per-channel and the Conv has no bias yet', () => {
  for (const [inputs, added, kinds] of [
    ['x kernel', 'channels', ['Conv2D']],
    ['x kernel', 'vector', ['Conv2D', 'Arithmetic']],
    ['x kernel', 'deeper', ['Conv2D', 'Arithmetic']],
    ['x kernel vector', 'channels', ['Conv2D', 'Arithmetic']],
  ] as const) {
    assert.deepEqual(kindsOf(['y', 'Conv', inputs], ['sum', 'Add', `y ${added}`]), kinds, `${inputs} + ${added}`);
  }
});

test('padded max pooling after a ReLU is imported as zero padding followed by pooling', () => {
  const window = { kernel_shape: [3, 3], strides: [2, 2], pads: [1, 1, 1, 1] };
  const kinds = kindsOf(['y', 'Relu', 'x'], ['pooled', 'MaxPool', 'y', window]);
  assert.deepEqual(kinds, ['ReLU', 'ZeroPadding2D', 'MaxPooling2D']);
});

test('ONNX import treats an operator input with an empty name as omitted', () => {
  assert.deepEqual(kindsOf(['y', 'Clip', ['x', '', 'high'].join(' ')]), ['Clip']);
});

test('ONNX import drops a convolution if the model uses just the size of its output', () => {
  const { graph, weights: kept } = networkOf(
    modelOf(['y', 'Conv', 'x kernel'], ['size', 'Size', 'y'], ['scaled', 'Mul', 'x size']),
  );
  assert.deepEqual([graph.layers.map(({ kind }) => kind), kept.size], [['InputLayer', 'Rescaling'], 0]);
});

test('an ONNX import error identifies an unnamed node by the name of its output', () => {
  const nameless = (model: OnnxModel) => ({ ...model, nodes: model.nodes.map((node) => ({ ...node, name: '' })) });
  const endless = modelOf(['times', 'Constant', '', { value_ints: [2 ** 32] }], ['y', 'Tile', 'x times']);
  for (const [model, code, message] of [
    [modelOf(['y', 'Floor', 'x']), 'NotSupported', /^the node "y" \(Floor\): /],
    [modelOf(['y', 'Add', 'x channels']), 'ModelInvalid', /^the node "y" \(Add\): /],
    [endless, 'NotSupported', /^the node "y" \(Tile\): /],
    [{ ...modelOf(['y', 'Relu', 'x']), output: 'z' }, 'ModelInvalid', /\bz does not depend/],
  ] as const) {
    assert.throws(() => networkOf(nameless(model)), { code, message });
  }
});

test('ONNX import fuses a bias Add into the preceding layer unless the unbiased output is also used', () => {
  const flat: NodeRow[] = [
    ['y', 'Conv', 'x kernel'],
    ['mean', 'GlobalAveragePool', 'y'],
    ['flat', 'Flatten', 'mean'],
  ];
  for (const operation of ['MatMul', 'Gemm'])
    assert.equal(
      kindsOf(...flat, ['product', operation, 'flat matrix'], ['sum', 'Add', 'product vector']).at(-1),
      'Dense',
    );
  const passedOn = kindsOf(
    ['y', 'Conv', 'x kernel'],
    ['same', 'Identity', 'y'],
    ['sum', 'Add', 'same channels'],
    ['z', 'Mul', 'sum y'],
  );
  assert.deepEqual(passedOn, ['Conv2D', 'Arithmetic', 'Multiply']);
});

test("ONNX import does not mistake a residual Add or a position embedding Add for a convolution's bias", () => {
  assert.deepEqual(kindsOf(['y', 'Conv', 'x kernel'], ['z', 'Conv', 'x kernel'], ['sum', 'Add', 'y z']), [
    'Conv2D',
    'Conv2D',
    'Add',
  ]);
  assert.deepEqual(kindsOf(['y', 'Conv', 'x kernel'], ['sum', 'Add', 'y table']), ['Conv2D', 'Arithmetic']);
});

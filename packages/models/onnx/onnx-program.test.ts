import assert from 'node:assert/strict';
import { test } from 'node:test';
import { relativeDistance } from '../../../test/support/tensor-distance.ts';
import { onnxProgram } from './onnx-program.ts';
import { imageInput } from './reading/image-input.ts';
import { decodeModel, type OnnxModel } from './reading/onnx-model.ts';
import { anOnnxFile, type FileOptions, outputOf, someNumbers } from './reading/testing/an-onnx-file.ts';
import { translate } from './reading/translate.ts';
import { onnxFile } from './write-onnx.ts';

// The variances are the first two of someNumbers(), which are above 0.
const source = anOnnxFile({
  nodes: [
    ['/stem/Conv', 'Conv', 'x stem.weight'],
    ['/norm/BatchNormalization', 'BatchNormalization', '/stem/Conv n.weight n.bias n.mean n.var'],
    ['tokens', 'Transpose', '/norm/BatchNormalization', { perm: [0, 2, 3, 1] }],
    ['/mix/MatMul', 'MatMul', 'tokens mix.weight'],
    ['sum', 'Add', '/mix/MatMul mix.bias'],
    ['/last/LayerNormalization', 'LayerNormalization', 'sum last.weight last.bias'],
    ['flat', 'Flatten', '/last/LayerNormalization'],
    ['/fc/Gemm', 'Gemm', 'flat fc.weight'],
    ['/end/BatchNormalization', 'BatchNormalization', '/fc/Gemm e.weight e.bias e.mean e.var'],
  ],
  weights: {
    'stem.weight': [2, 3, 1, 1],
    'n.weight': [2],
    'n.bias': [2],
    'n.mean': [2],
    'n.var': [2],
    'mix.weight': [2, 3],
    'mix.bias': [3],
    'last.weight': [3],
    'last.bias': [3],
    'fc.weight': [12, 2],
    'e.weight': [2],
    'e.bias': [2],
    'e.mean': [2],
    'e.var': [2],
  },
  input: [1, 3, 2, 2],
});

const networkOf = (model: OnnxModel) =>
  translate(model, { input: imageInput(model, 'net.onnx'), size: [2, 2], files: new Map() });

function writtenBack(model: OnnxModel): OnnxModel {
  const about = { task: 'regression', preprocessing: { channelOrder: 'rgb' }, temperature: 1 } as const;
  return decodeModel(Buffer.concat(onnxFile(onnxProgram({ ...networkOf(model), ...about }), {})), 'net.onnx');
}

test('ONNX import and re-export preserves matmul and normalization nodes with their names and weights', () => {
  const read = decodeModel(source, 'net.onnx');
  const written = writtenBack(read);
  const named = ({ nodes }: OnnxModel) =>
    nodes.filter(({ name }) => name.startsWith('/')).map(({ name, opType, input }) => [name, opType, input.slice(1)]);
  const weights = ({ tensors }: OnnxModel) =>
    new Map(tensors.filter(({ dataType }) => dataType === 1).map(({ name, dims, raw }) => [name, [dims, [...raw]]]));
  assert.deepEqual(named(written), named(read));
  assert.deepEqual(weights(written), weights(read));
  const settings = written.nodes
    .filter(({ opType }) => /Normalization/.test(opType))
    .map(({ attribute }) => Object.fromEntries(attribute.map(({ name, float }) => [name, float])));
  const [epsilon, momentum] = [1e-5, 0.9].map(Math.fround);
  assert.deepEqual(settings, [{ epsilon, momentum }, { epsilon }, { epsilon, momentum }]);
});

test('an imported ONNX model computes the same outputs after re-export', async () => {
  const read = decodeModel(source, 'net.onnx');
  const images = someNumbers([2, 2, 2, 3]);
  const found = await outputOf(networkOf(writtenBack(read)), images);
  assert.ok(relativeDistance(found, await outputOf(networkOf(read), images)) < 1e-5);
});

test('a ReduceMean over one axis gives the same output after ONNX import and re-export', async () => {
  const images = someNumbers([1, 2, 2, 3]);
  for (const axis of [1, 2, 3]) {
    const nodes = [
      ['map', 'Conv', 'x kernel'],
      ['mean', 'ReduceMean', 'map', { axes: [axis], keepdims: [0] }],
      ['flat', 'Flatten', 'mean'],
    ] satisfies FileOptions['nodes'];
    const read = decodeModel(anOnnxFile({ nodes, weights: { kernel: [4, 3, 1, 1] }, input: [1, 3, 2, 2] }), 'net.onnx');
    const found = await outputOf(networkOf(writtenBack(read)), images);
    assert.ok(relativeDistance(found, await outputOf(networkOf(read), images)) < 1e-5, `axis ${axis}`);
  }
});

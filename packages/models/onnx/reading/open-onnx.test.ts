import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { viewBytes } from '@thaw/common/data/view-bytes.ts';
import { inputShapeOf } from '@thaw/graph/grid.ts';
import { inflate } from '@thaw/graph/inflate.ts';
import { blocksOf } from '@thaw/graph/stages/blocks.ts';
import { partitionFor } from '@thaw/graph/stages/partition.ts';
import { selectTrainable } from '@thaw/graph/stages/select.ts';
import { temporaryFolder } from '../../../../test/support/fixtures/temporary-folder.ts';
import { serveHttp } from '../../../../test/support/loopback-server.ts';
import { defaultFormats } from '../../require-formats.ts';
import type { ModelSource } from '../../sources/model-source.ts';
import { openModelSource } from '../../sources/open-model-source.ts';
import { onnxProgram } from '../onnx-program.ts';
import { onnxFile } from '../write-onnx.ts';
import { decodeModel } from './onnx-model.ts';
import { isOnnxSource, onnxFilesAt } from './onnx-source.ts';
import { anOnnxFile, type FileOptions, someNumbers } from './testing/an-onnx-file.ts';

const classifier: FileOptions = {
  nodes: [
    ['/stem/Conv', 'Conv', 'x stem.weight', { pads: [1, 1, 1, 1], strides: [2, 2] }],
    ['/blocks.0/a/Conv', 'Conv', '/stem/Conv onnx::Conv_1 onnx::Conv_2'],
    ['/blocks.0/b/Conv', 'Conv', '/blocks.0/a/Conv onnx::Conv_3', { pads: [1, 1, 1, 1], group: [4] }],
    ['/blocks.0/Relu', 'Relu', '/blocks.0/b/Conv'],
    ['/pool/Mean', 'GlobalAveragePool', '/blocks.0/Relu'],
    ['/Flatten', 'Flatten', '/pool/Mean'],
    ['/fc/Gemm', 'Gemm', '/Flatten fc.weight fc.bias', { transB: [1] }],
  ],
  weights: {
    'stem.weight': [4, 3, 3, 3],
    'onnx::Conv_1': [4, 4, 1, 1],
    'onnx::Conv_2': [4],
    'onnx::Conv_3': [4, 1, 3, 3],
    'fc.weight': [5, 4],
    'fc.bias': [5],
  },
};
const withDataFile = { ...classifier, dataFile: 'net.onnx.data' };
const data = viewBytes(someNumbers([200]).data);

interface Beside {
  readonly files?: Readonly<Record<string, string | Uint8Array>>;
  readonly inputShape?: readonly number[];
}

async function opened(
  context: TestContext,
  wishes: FileOptions,
  { files, inputShape }: Beside = {},
): Promise<ModelSource> {
  const baseDirectory = await temporaryFolder(context);
  for (const [name, content] of Object.entries({ 'net.onnx': anOnnxFile(wishes), ...files })) {
    await writeFile(path.join(baseDirectory, name), content);
  }
  return openModelSource('file:net.onnx', { baseDirectory, inputShape });
}

test('an ONNX classifier is imported as standard layers, and its backbone is identified', async (context) => {
  const { graph, defaultCut, preprocessing } = await opened(context, classifier);
  assert.deepEqual(
    graph.layers.map(({ path: own, kind }) => `${own.replace('backbone/', '')} ${kind}`),
    [
      'input InputLayer',
      'stem.zeropadding2d ZeroPadding2D',
      'stem Conv2D',
      'blocks.0.a Conv2D',
      'blocks.0.b DepthwiseConv2D',
      'blocks.0.relu ReLU',
      'pool.globalaveragepool GlobalAveragePooling2D',
      'fc.reshape Reshape',
      'fc Dense',
    ],
  );
  assert.deepEqual(blocksOf(graph).map(({ name }) => name), ['stem', 'blocks.0', 'fc']); // biome-ignore format: a line
  assert.equal(defaultCut, 'blocks.0.relu');
  assert.equal(preprocessing, undefined);
  assert.deepEqual(defaultFormats(graph), ['onnx', 'safetensors']);
});

test('ONNX import and re-export preserves input, node and weight names, and weight shapes', async (context) => {
  const { graph, weights } = await opened(context, classifier);
  const model = { graph, weights, task: 'regression', preprocessing: { channelOrder: 'rgb' }, temperature: 1 } as const;
  const [source, written] = [anOnnxFile(classifier), Buffer.concat(onnxFile(onnxProgram(model), {}))].map((file) => {
    const { inputs, nodes, tensors } = decodeModel(file, 'net.onnx');
    return {
      input: inputs[0]?.name,
      nodes: nodes.filter(({ opType }) => /Conv|Gemm/.test(opType)).map(({ name, input }) => [name, ...input.slice(1)]),
      weights: tensors.filter(({ dataType }) => dataType === 1).map(({ name, dims, raw }) => [name, dims, [...raw]]),
    };
  });
  assert.deepEqual(written, source);
});

test("ONNX import reshapes a backbone's token sequence output into a feature map", async (context) => {
  const nodes = [
    ['patches', 'Conv', 'x kernel', { strides: [4, 4] }],
    ['rows', 'ReduceMean', 'patches', { axes: [2], keepdims: [0] }],
    ['tokens', 'Transpose', 'rows', { perm: [0, 2, 1] }],
    ['normalised', 'LayerNormalization', 'tokens gamma'],
  ] satisfies FileOptions['nodes'];
  const { graph, defaultCut } = await opened(context, { nodes, weights: { kernel: [6, 3, 4, 4], gamma: [6] } });
  assert.equal(defaultCut, 'layernormalization.as-map');
  assert.deepEqual(graph.layers.at(-1)?.outputShape, [2, 1, 6]);
  assert.throws(() => inflate(graph, new Map(), 4), { code: 'NotSupported', message: /\(Reduction\) .*inflated/ });
});

test('per-channel scales and position embeddings of an imported ONNX model are trainable', async (context) => {
  const nodes = [
    ['/scaled/Mul', 'Mul', 'x gamma'],
    ['/placed/Add', 'Add', '/scaled/Mul places'],
    ['/turned/Mul', 'Mul', '/placed/Add places'],
    ['sines', 'Sin', 'places'],
    ['/computed/Add', 'Add', '/turned/Mul sines'],
  ] satisfies FileOptions['nodes'];
  const { graph } = await opened(context, { nodes, weights: { gamma: [3, 1, 1], places: [1, 3, 8, 8] } });
  assert.deepEqual(selectTrainable(graph, ['backbone/**']).layers, ['backbone/scaled.mul', 'backbone/placed.add']);
});

test('a training stage is rejected if it would backpropagate through a dilated ONNX convolution', async (context) => {
  const nodes = [
    ['/near/Conv', 'Conv', 'x kernel'],
    ['/far/Conv', 'Conv', '/near/Conv kernel', { dilations: [2, 2] }],
  ] satisfies FileOptions['nodes'];
  const { graph } = await opened(context, { nodes, weights: { kernel: [3, 3, 2, 2] } });
  const message = /^backbone\/far \(Conv2D\): found dilation_rate \[2,2\], which has no gradient/;
  assert.throws(() => partitionFor(graph, ['backbone/near/kernel']), { code: 'NotSupported', message });
});

test("the job's input size takes precedence over the sizes in the ONNX file and preprocessor_config.json", async (context) => {
  const open = { ...classifier, input: [0, 0, 0, 0] };
  const files = { 'preprocessor_config.json': JSON.stringify({ size: 12, image_mean: [0.5, 0.5, 0.5] }) };
  const sizeOf = async (wishes: FileOptions, beside: Beside) =>
    inputShapeOf((await opened(context, wishes, beside)).graph);
  assert.deepEqual(await sizeOf(classifier, { files, inputShape: [6, 10, 3] }), [6, 10, 3]);
  assert.deepEqual(await sizeOf(classifier, { inputShape: [4, 6, 10, 3] }), [6, 10, 3]);
  assert.deepEqual(await sizeOf(classifier, { files }), [8, 8, 3]);
  assert.deepEqual(await sizeOf(open, { files }), [12, 12, 3]);
  assert.deepEqual(Object((await opened(context, open, { files })).preprocessing).mean, [0.5, 0.5, 0.5]);
});

test('a channels-last ONNX model stays channels-last through import and export', async (context) => {
  const nodes = [['y', 'MatMul', 'x kernel']] satisfies FileOptions['nodes'];
  const { graph, weights } = await opened(context, { nodes, weights: { kernel: [3, 2] }, input: [0, 4, 6, 3] });
  assert.deepEqual(
    graph.layers.map(({ outputShape }) => outputShape.join()),
    ['4,6,3', '4,6,2'],
  );
  const model = { graph, weights, task: 'regression', preprocessing: { channelOrder: 'rgb' }, temperature: 1 } as const;
  const { inputs } = decodeModel(Buffer.concat(onnxFile(onnxProgram(model), {})), 'net.onnx');
  assert.deepEqual(inputs[0]?.shape, [null, 4, 6, 3]);
});

test('ONNX import fuses a Conv and a bias Add unless another node uses the Conv output', async (context) => {
  const product = ['product', 'Conv', 'x kernel'] as const;
  const weights = { kernel: [2, 3, 1, 1], bias: [2, 1, 1], row: [8] };
  const kinds = async (...nodes: FileOptions['nodes']) =>
    (await opened(context, { nodes: [product, ...nodes], weights })).graph.layers.slice(1).map(({ kind }) => kind);
  assert.deepEqual(await kinds(['sum', 'Add', 'bias product']), ['Conv2D']);
  assert.deepEqual(await kinds(['sum', 'Add', 'product row']), ['Conv2D', 'Arithmetic']);
  assert.deepEqual(await kinds(['sum', 'Add', 'product bias'], ['y', 'Mul', 'sum product']), [
    'Conv2D',
    'Arithmetic',
    'Multiply',
  ]);
});

test('an unsupported preprocessor_config.json is ignored with a warning', async (context) => {
  const files = { 'preprocessor_config.json': JSON.stringify({ size: 8, do_rescale: false }) };
  const { preprocessing, warnings } = await opened(context, classifier, { files });
  assert.equal(preprocessing, undefined);
  assert.match(warnings?.join() ?? '', /model\.input.*preprocessor_config\.json: do_rescale/);
});

const after = (operation: string): FileOptions => ({
  ...withDataFile,
  nodes: [...classifier.nodes, ['last', operation, '/fc/Gemm']],
});
const placed: FileOptions = { nodes: [['sum', 'Add', 'x places']], weights: { places: [3, 8, 8] } };

// External data files are omitted, which shows that the rejection reads no weights.
const refusals: readonly (readonly [FileOptions, RegExp, Beside?])[] = [
  [after('DequantizeLinear'), /quantized .*\(DequantizeLinear, .*"last"\)/],
  [after('com.microsoft:FusedConv'), /fused .*\(com\.microsoft\.FusedConv, /],
  [after('NonMaxSuppression'), /unsupported .*\(NonMaxSuppression, /],
  [after('constructor'), /unsupported .*\(constructor, /],
  [{ ...withDataFile, version: 6 }, /found opset 6; expected at least 7/],
  [{ ...withDataFile, input: [0, 0] }, /x \(float32 \[\?, \?\]\); .*image model/],
  [{ ...withDataFile, input: [8, 3, 8, 8] }, /\[8, 3, 8, 8\].*batch size/],
  [{ ...withDataFile, input: [1, 3, 0, 0] }, /dynamic .*model\.input\.size/],
  [{ ...classifier, dataFile: '../weights' }, /"\.\.\/weights"; .*same folder/],
  [withDataFile, /net\.onnx\.data cannot be read/],
  [withDataFile, /stem\.weight: found 8 bytes in net\.onnx\.data/, { files: { 'net.onnx.data': data.subarray(0, 8) } }],
  [withDataFile, /found NaN at element 0/, { files: { 'net.onnx.data': data.map(() => 255) } }],
  [classifier, /valid ONNX file/, { files: { 'net.onnx': anOnnxFile(classifier).subarray(0, 500) } }],
  [classifier, /found no graph with an output/, { files: { 'net.onnx': '' } }],
  [{ nodes: [['whole', 'Floor', 'x']] }, /"whole" \(Floor\): .*"x" depends/],
  [{ nodes: [['sizes', 'Shape', 'x']] }, /sizes does not depend/],
  [{ nodes: [['sum', 'Add', 'x y']] }, /"sum" \(Add\): .*input "y"/],
  [{ ...withDataFile, input: [1, 1, 8, 8] }, /\[1, 1, 8, 8\]\); .*image model/],
  [
    { nodes: [['y', 'Conv', 'x kernel bias']], weights: { kernel: [2, 3, 1, 1], bias: [3] } },
    /3 values for backbone\/.*bias; .*\[2\]/,
  ],
  [{ nodes: [['lost', 'Relu', 'y']] }, /found the input "y"|found no input/],
  [placed, /\(Add\): found the shapes .* exported .*8 x 8.*model\.input\.size/, { inputShape: [6, 6, 3] }],
  [{ ...placed, input: [1, 3, 0, 0] }, /\(Add\): found the shapes (?!.*exported)/, { inputShape: [6, 6, 3] }],
  [{ ...placed, input: [1, 3, 6, 6] }, /\(Add\): found the shapes (?!.*exported)/],
];

test('ONNX import errors name the file and the problem', async (context) => {
  for (const [wishes, message, beside] of refusals) {
    await assert.rejects(opened(context, wishes, beside), (thrown: Error) => {
      assert.match(thrown.message, /^spec\.model\.source: file:net\.onnx/);
      assert.match(thrown.message, message);
      return true;
    });
  }
});

test('an ONNX model with an external data file loads from disk and over HTTP', async (context) => {
  const files = { 'net.onnx': anOnnxFile(withDataFile), 'net.onnx.data': data };
  const { digest } = await opened(context, classifier);
  assert.equal((await opened(context, withDataFile, { files })).digest, digest);
  const host = await serveHttp(context, ({ url = '' }, response) => response.end(Object(files)[path.basename(url)]));
  const folder = await temporaryFolder(context);
  const address = `http://${host}/models/net.onnx`;
  const fetched = await openModelSource(address, { baseDirectory: folder, cacheDirectory: folder });
  assert.equal(fetched.digest, digest);
  assert.match(fetched.warnings?.at(-1) ?? '', /net\.onnx\.data .* net\.onnx .*not pinned/);
  assert.match(fetched.warnings?.[0] ?? '', /models\/net\.onnx .*not pinned/);
  const file = path.join(folder, 'net.onnx');
  await writeFile(file, files['net.onnx']);
  assert.deepEqual(await onnxFilesAt(file, 'net.onnx'), [file, `${file}.data`]);
  const processor = path.join(folder, 'preprocessor_config.json');
  await writeFile(processor, '{}');
  assert.deepEqual(await onnxFilesAt(file, 'net.onnx'), [file, `${file}.data`, processor]);
});

test("ONNX import recognizes a model exported by PyTorch from the file's producer field", async (context) => {
  // The producer is field 2 of the model, here with 7 bytes.
  const files = { 'net.onnx': Buffer.concat([anOnnxFile(classifier), Buffer.from('\x12\x07pytorch')]) };
  assert.equal((await opened(context, classifier, { files })).modelName, 'a PyTorch model');
  assert.equal((await opened(context, classifier)).modelName, undefined);
});

test('an ONNX source is recognized by its extension', () => {
  for (const source of [
    'file:a.ONNX',
    'https://host/a.onnx?key=1',
    'http://host/a.onnx',
    's3://bucket/a.onnx#sha256=1',
  ]) {
    assert.equal(isOnnxSource(source), true, source);
  }
  for (const source of ['file:a.onnx/model.json', 'https://host/a.h5?from=a.onnx', 'hf:owner/net/a.onnx']) {
    assert.equal(isOnnxSource(source), false, source);
  }
});

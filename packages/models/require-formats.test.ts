import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { Graph } from '@thaw/graph/graph.ts';
import { chain, layerCases } from '../../test/support/layer-cases.ts';
import { tokenCases } from '../../test/support/token-cases.ts';
import { startRecording } from './program/recording.ts';
import { opsForLayers, recordingOps } from './program/recording-ops.ts';
import { inputValue } from './program/values.ts';
import { defaultFormats, possibleFormats, requireFormats, withReadable } from './require-formats.ts';

const preprocessing = { channelOrder: 'rgb', scale: 1, mean: [0, 0, 0], std: [1, 1, 1] };
const network = (graph: Graph) => ({ graph, task: 'imageClassification', preprocessing }) as const;
const found = ({ graph }: { readonly graph: Graph }) => network(graph);

it('a model with hard_sigmoid can be exported to tfjs or ONNX, but not to Keras', () => {
  const one = layerCases.find(({ graph }) => graph.layers.some(({ config }) => config.activation === 'hard_sigmoid'));
  assert.ok(one);
  requireFormats(found(one), ['tfjs', 'safetensors', 'onnx', 'savedModel']);
  assert.deepEqual(possibleFormats(found(one), ['h5', 'tfjs']), ['tfjs']);
  assert.throws(() => requireFormats(found(one), ['tfjs', 'keras']), {
    code: 'NotSupported',
    message: /^spec\.output\.formats: keras .* x\/layer1 .*hard_sigmoid.*; .*tfjs or safetensors$/,
  });
});

it('an Attention layer can be exported to safetensors and ONNX, but not to tfjs', () => {
  const one = tokenCases.find(({ name }) => name === 'Attention');
  assert.ok(one);
  requireFormats({ ...found(one), preprocessing: { tokens: 5 } }, ['safetensors']);
  assert.throws(() => requireFormats(found(one), ['onnx', 'tfjs']), {
    code: 'NotSupported',
    message: /: tfjs .*class Attention.*; .*safetensors, onnx or savedModel$/,
  });
});

it("the export format check rejects a model that exceeds ONNX's 2 GB file limit", () => {
  const large = chain('large', [['Flatten'], ['Dense', { units: 5_000_000 }]]);
  requireFormats(found(large), ['safetensors']);
  assert.throws(() => requireFormats(found(large), ['safetensors', 'onnx']), {
    code: 'NotSupported',
    message: /^spec\.output\.formats: onnx .* 2\.5 GB.* 2 GB.*safetensors$/,
  });
});

it('the error for an operation that cannot be exported names the operation', () => {
  const ops = opsForLayers(recordingOps(startRecording({ input: inputValue({ name: 'x', shape: [1] }) })));
  assert.throws(() => ops.fft, { code: 'NotSupported', message: /operation fft / });
});

it('safetensors is added to the export formats if Thaw can load none of the requested ones', () => {
  assert.deepEqual(withReadable(['onnx', 'savedModel']), ['onnx', 'savedModel', 'safetensors']);
  assert.deepEqual(withReadable(['onnx', 'keras']), ['onnx', 'keras']);
  for (const format of ['timm', 'transformers', 'gguf'] as const)
    assert.deepEqual(withReadable([format]), [format, 'safetensors']);
});

it('a model is exported to tfjs by default, unless tfjs lacks one of its layers', () => {
  const graphOf = (config: object) =>
    chain('x', [['Conv2D', { filters: 6, kernel_size: 1, ...config }]], [2, 2, 3]).graph;
  assert.deepEqual(defaultFormats(graphOf({ groups: 1 })), ['tfjs', 'safetensors']);
  assert.deepEqual(defaultFormats(graphOf({}), [{ attentivePooling: { heads: 2 } }]), ['safetensors']);
  for (const [config, message] of [
    [{ groups: 3 }, /: h5 .*grouped convolution/],
    [{ activation: 'mish' }, /: h5 .*activation mish/],
    [{ activation: 'hard_sigmoid6' }, /activation hard_sigmoid6/],
    [{ activation: 'hard_swish' }, /activation hard_swish/],
    [{ activation: 'quick_gelu' }, /activation quick_gelu/],
  ] as const) {
    assert.deepEqual(defaultFormats(graphOf(config)), ['safetensors']);
    assert.throws(() => requireFormats(network(graphOf(config)), ['h5']), { code: 'NotSupported', message });
    assert.deepEqual(possibleFormats(network(graphOf(config)), ['tfjs', 'onnx', 'keras']), ['onnx']);
  }
});

it('the export format check rejects ONNX and SavedModel for action detection', () => {
  const ofVideos = { ...found(chain('x', [['Flatten']])), task: 'actionDetection' } as const;
  for (const format of ['onnx', 'savedModel'] as const) {
    assert.throws(() => requireFormats(ofVideos, [format]), {
      code: 'NotSupported',
      message: new RegExp(`: ${format} .*sliding windows; .*safetensors$`),
    });
  }
});

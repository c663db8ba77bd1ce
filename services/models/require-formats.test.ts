import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { Graph } from '@thaw/common/model/graph.ts';
import { chain, layerCases } from '../../test/support/layer-cases.ts';
import { tokenCases } from '../../test/support/token-cases.ts';
import { startRecording } from './program/recording.ts';
import { opsForLayers, recordingOps } from './program/recording-ops.ts';
import { inputValue } from './program/values.ts';
import { possibleFormats, requireFormats, usualFormats, withReadable } from './require-formats.ts';

const preprocessing = { channelOrder: 'rgb', scale: 1, mean: [0, 0, 0], std: [1, 1, 1] };
const network = (graph: Graph) => ({ graph, task: 'imageClassification', preprocessing }) as const;
const found = ({ graph }: { readonly graph: Graph }) => network(graph);

it('refuses hard_sigmoid, which Keras 3 defines differently, for Keras formats only', () => {
  const one = layerCases.find(({ graph }) => graph.layers.some(({ config }) => config.activation === 'hard_sigmoid'));
  assert.ok(one);
  requireFormats(found(one), ['tfjs', 'safetensors', 'onnx', 'savedModel']);
  assert.deepEqual(possibleFormats(found(one), ['h5', 'tfjs']), ['tfjs']);
  assert.throws(() => requireFormats(found(one), ['tfjs', 'keras']), {
    code: 'NotSupported',
    message:
      /^spec\.output\.formats: found keras for .* layer x\/layer1 .* hard_sigmoid.*; expected tfjs or safetensors$/,
  });
});

it('rejects only the layer-based formats for transformer layers', () => {
  const one = tokenCases.find(({ name }) => name === 'Attention');
  assert.ok(one);
  requireFormats({ ...found(one), preprocessing: { tokens: 5 } }, ['safetensors']);
  assert.throws(() => requireFormats(found(one), ['onnx', 'tfjs']), {
    code: 'NotSupported',
    message: /found tfjs for .* of the class Attention.*; expected safetensors, onnx or savedModel$/,
  });
});

it('rejects a model that is too large for one ONNX or SavedModel file', () => {
  const large = chain('large', [['Flatten'], ['Dense', { units: 5_000_000 }]]);
  requireFormats(found(large), ['safetensors']);
  assert.throws(() => requireFormats(found(large), ['safetensors', 'onnx']), {
    code: 'NotSupported',
    message: 'spec.output.formats: found onnx for a model of 2.5 GB; it holds at most 2 GB, expected safetensors',
  });
});

it('names the operation that cannot be exported', () => {
  const ops = opsForLayers(recordingOps(startRecording({ input: inputValue({ name: 'x', shape: [1] }) })));
  assert.throws(() => ops.fft, { code: 'NotSupported', message: /^it computes fft, for which/ });
});

it('adds a format that Thaw reads where there is none', () => {
  assert.deepEqual(withReadable(['onnx', 'savedModel']), ['onnx', 'savedModel', 'safetensors']);
  assert.deepEqual(withReadable(['onnx', 'keras']), ['onnx', 'keras']);
  for (const format of ['timm', 'transformers', 'gguf'] as const)
    assert.deepEqual(withReadable([format]), [format, 'safetensors']);
});

it('defaults to TensorFlow.js unless it does not support a layer or the head', () => {
  const graphOf = (config: object) =>
    chain('x', [['Conv2D', { filters: 6, kernel_size: 1, ...config }]], [2, 2, 3]).graph;
  assert.deepEqual(usualFormats(graphOf({ groups: 1 })), ['tfjs', 'safetensors']);
  assert.deepEqual(usualFormats(graphOf({}), [{ attentivePooling: { heads: 2 } }]), ['safetensors']);
  for (const [config, message] of [
    [{ groups: 3 }, /found h5 for .* has groups of channels/],
    [{ activation: 'mish' }, /found h5 for .* has the activation mish, which only Thaw calls so/],
    [{ activation: 'hard_sigmoid6' }, /has the activation hard_sigmoid6/],
    [{ activation: 'hard_swish' }, /has the activation hard_swish/],
    [{ activation: 'quick_gelu' }, /has the activation quick_gelu/],
  ] as const) {
    assert.deepEqual(usualFormats(graphOf(config)), ['safetensors']);
    assert.throws(() => requireFormats(network(graphOf(config)), ['h5']), { code: 'NotSupported', message });
    assert.deepEqual(possibleFormats(network(graphOf(config)), ['tfjs', 'onnx', 'keras']), ['onnx']);
  }
});

it('rejects ONNX and SavedModel for a task whose outputs they cannot represent', () => {
  const ofVideos = { ...found(chain('x', [['Flatten']])), task: 'actionDetection' } as const;
  assert.throws(() => requireFormats(ofVideos, ['savedModel']), {
    code: 'NotSupported',
    message: /found savedModel, which has no form for a network that sees videos in windows; expected safetensors$/,
  });
});

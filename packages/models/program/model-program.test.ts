import assert from 'node:assert/strict';
import { before, test } from 'node:test';
import * as tf from '@tensorflow/tfjs-core';
import '@tensorflow/tfjs-backend-cpu';
import type { Tensor } from '@thaw/common/tensors/tensor.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import { inputShapeOf } from '@thaw/graph/grid.ts';
import { runSavedModel } from '../../../test/support/exported/run-saved-model.ts';
import { chain, type Step } from '../../../test/support/layer-cases.ts';
import type { ExportableModel } from '../exportable-model.ts';
import { savedModelFile } from '../saved-model/write-saved-model.ts';
import { samples, withDynamicLength } from './dynamic-axes.ts';
import { textInputs } from './model-inputs.ts';
import { endsInSigmoid } from './model-outputs.ts';
import { modelProgram } from './model-program.ts';
import type { Program } from './program.ts';
import { startRecording } from './recording.ts';
import { recordingOps } from './recording-ops.ts';

before(() => tf.setBackend('cpu'));

const settings = { channelOrder: 'bgr', scale: 0.5, mean: [1, 2, 3], std: [2, 4, 5] };

function valuesOf(program: Program, inputs: Readonly<Record<string, tf.Tensor>>): Readonly<Record<string, number[]>> {
  const found = runSavedModel(Buffer.concat(savedModelFile(program)), new Map(Object.entries(inputs)));
  return Object.fromEntries([...found].map(([name, value]) => [name, [...(value.dataSync() as Float32Array)]]));
}

function near(found: readonly number[] | undefined, expected: readonly number[]): void {
  const isNear =
    found?.length === expected.length && expected.every((one, i) => Math.abs(one - (found[i] ?? 0)) < 1e-5);
  assert.ok(isNear, `found ${found}; expected ${expected}`);
}

/** Runs a model whose last layer is the identity on one image with these pixel values. */
function answers(
  given: Partial<ExportableModel>,
  steps: readonly Step[],
  weights: readonly Tensor[],
  bytes = [10, 20, 30],
) {
  const graph = given.graph ?? chain('x', steps, [1, bytes.length / 3, 3]).graph;
  const names = graph.layers.flatMap((layer) => layer.weights.map(({ name }) => name));
  const network = {
    graph,
    task: 'imageClassification',
    preprocessing: settings,
    temperature: 1,
    weights: new Map(names.map((name, i) => [name, weights[i] as Tensor])),
    ...given,
  } as ExportableModel;
  return valuesOf(modelProgram(network, 'bytes'), { pixels: tf.tensor(bytes, [1, ...inputShapeOf(graph)]) });
}

const same: Tensor = { shape: [3, 3], data: Float32Array.of(1, 0, 0, 0, 1, 0, 0, 0, 1) };
const none: Tensor = { shape: [3], data: new Float32Array(3) };
const classifier = (activation: string): Step[] => [['Flatten'], ['Dense', { units: 3, activation }]];

test('an exported model normalizes raw pixels and reorders their channels as in training', () => {
  const { logits, probabilities = [] } = answers({}, classifier('softmax'), [same, none]);
  // Blue comes first: (30 / 2 - 1) / 2, (20 / 2 - 2) / 4, (10 / 2 - 3) / 5.
  near(logits, [7, 2, 0.4]);
  const powers = [7, 2, 0.4].map(Math.exp);
  near(
    probabilities,
    powers.map((one) => one / powers.reduce((sum, other) => sum + other)),
  );
});

test('an exported multi-label model applies temperature scaling and then a sigmoid per label', () => {
  const { logits, probabilities } = answers({ temperature: 2 }, classifier('sigmoid'), [same, none]);
  near(logits, [3.5, 1, 0.2]);
  near(
    probabilities,
    [3.5, 1, 0.2].map((one) => 1 / (1 + Math.exp(-one))),
  );
  const graphOf = (...steps: readonly Step[]): Graph => chain('x', steps, [3]).graph;
  assert.equal(endsInSigmoid(graphOf(['Dense', { units: 2, activation: 'sigmoid' }])), true);
  assert.equal(endsInSigmoid(graphOf(['Softmax'])), false);
});

test('an exported regression model has a single output, named "value"', () => {
  const found = answers({ task: 'regression' }, [['Flatten']], []);
  assert.deepEqual(Object.keys(found), ['value']);
  near(found.value, [7, 2, 0.4]);
});

test('an exported detector decodes boxes relative to their grid cells, as fractions of the image size', () => {
  // Two adjacent grid cells, each with one class and four edge distances. As the model card states, a score is shifted
  // by 4, and a distance is 4 cells times an exponential.
  const kernel: Tensor = { shape: [1, 1, 3, 5], data: new Float32Array(15) };
  const bias: Tensor = { shape: [5], data: Float32Array.of(1, ...[1 / 16, 1 / 32, 3 / 32, 1 / 64].map(Math.log)) };
  const steps: readonly Step[] = [['Conv2D', { filters: 5, kernel_size: 1 }]];
  const found = answers({ task: 'objectDetection' }, steps, [kernel, bias], [1, 2, 3, 4, 5, 6]);
  near(found.scores, Array(2).fill(1 / (1 + Math.exp(4 - 1))));
  const within = (value: number): number => Math.min(1, Math.max(0, value));
  const around = (x: number): number[] => {
    return [x - 4 / 16 / 2, 0.5 - 4 / 32, x + 3 / 16, 0.5 + 4 / 64].map(within);
  };
  near(found.boxes, [...around(0.25), ...around(0.75)]);
  const { graph } = chain('x', steps, [2, 1, 3]);
  const upright = answers({ task: 'objectDetection', graph }, steps, [kernel, bias], [1, 2, 3, 4, 5, 6]);
  const atHeight = (y: number): number[] => [0.5 - 4 / 16, y - 4 / 32 / 2, 0.5 + 3 / 8, y + 4 / 64 / 2];
  near(upright.boxes, [...atHeight(0.25), ...atHeight(0.75)]);
});

test("an exported instance segmentation model outputs boxes, scores and its head's raw tensor", () => {
  const bias = Float32Array.from({ length: 85 }, (_, i) => (i === 0 ? 1 : i < 5 ? Math.log(1 / 32) : i));
  const weights: Tensor[] = [
    { shape: [1, 1, 3, 85], data: new Float32Array(3 * 85) },
    { shape: [85], data: bias },
  ];
  const steps: readonly Step[] = [['Conv2D', { filters: 85, kernel_size: 1 }]];
  const found = answers({ task: 'instanceSegmentation' }, steps, weights, [1, 2, 3]);
  near(found.scores, [1 / (1 + Math.exp(4 - 1))]);
  near(found.boxes, [0.375, 0.375, 0.625, 0.625]);
  near(found.output, [...bias]);
});

test("an exported keypoint model outputs boxes, scores and its head's raw tensor", () => {
  const skeleton = { names: ['nose', 'tail'], mirrored: [0, 1], sigmas: [0.1, 0.1], links: [] };
  const bias = Float32Array.from({ length: 15 }, (_, i) => (i === 0 ? 4 : i < 5 ? Math.log(1 / 32) : i));
  const weights = [
    { shape: [1, 1, 3, 15], data: new Float32Array(45) },
    { shape: [15], data: bias },
  ];
  const steps: readonly Step[] = [['Conv2D', { filters: 15, kernel_size: 1, skeleton }]];
  const found = answers({ task: 'keypointDetection' }, steps, weights, [1, 2, 3]);
  near(found.scores, [0.5]);
  near(found.boxes, [0.375, 0.375, 0.625, 0.625]);
  near(found.output, [...bias]);
});

test('an exported question answering model outputs start and end logits per token', () => {
  const steps: readonly Step[] = [['Reshape', { target_shape: [3, 2] }]];
  const preprocessing = { channelOrder: 'rgb', scale: 1, mean: [0, 0, 0], std: [1, 1, 1] };
  const found = answers({ task: 'questionAnswering', preprocessing }, steps, [], [1, 2, 3, 4, 5, 6]);
  assert.deepEqual(found, { start_logits: [1, 3, 5], end_logits: [2, 4, 6] });
});

test('an action detection model cannot be traced for ONNX or SavedModel export', () => {
  assert.throws(() => answers({ task: 'actionDetection' }, [['Flatten']], []), { code: 'NotSupported' });
});

test('an exported text model uses attention_mask to identify padding tokens', () => {
  const { inputs, enter } = textInputs(4);
  const ops = recordingOps(startRecording({ input: inputs[0] }));
  const program = { dynamicAxes: new Map([[samples, 'batch']]), inputs, outputs: { y: enter(ops) } };
  const whole = (...numbers: readonly number[]) => tf.tensor2d([...numbers], [1, 4], 'int32');
  near(valuesOf(program, { input_ids: whole(5, 0, 7, 9), attention_mask: whole(1, 1, 0, 0) }).y, [5, 0, -1, -1]);
});

test('an exported text model has a dynamic sequence length unless a layer such as Flatten fixes it', () => {
  const embedding: Step = ['Embedding', { input_dim: 10, output_dim: 4 }];
  const open = withDynamicLength(chain('x', [embedding, ['Dense', { units: 2 }]], [6]).graph);
  // The largest prime up to the limit, for a model without position embeddings.
  assert.equal(open?.tokens, 4093);
  assert.equal(withDynamicLength(chain('x', [embedding, ['Flatten'], ['Dense', { units: 2 }]], [6]).graph), null);
  assert.equal(withDynamicLength(chain('x', [['Dense', { units: 2 }]], [6]).graph), null);
  assert.equal(withDynamicLength(chain('x', [['ReLU']], [6]).graph), null);
});

test('the dummy input for tracing a text model has a prime length that the model supports', () => {
  const primeFor = (places: number) => {
    const steps: Step[] = [
      ['Embedding', { input_dim: 8, output_dim: 4 }],
      ['Positions', { input_dim: places }],
    ];
    return withDynamicLength(chain('x', steps, [2]).graph)?.tokens;
  };
  assert.deepEqual([10, 7, 4, 3].map(primeFor), [7, 5, 3, undefined]);
});

test('an exported model outputs pre-softmax logits even if the softmax is a separate layer', () => {
  const endings: readonly Step[] = [['Activation', { activation: 'softmax' }], ['Softmax']];
  for (const last of endings) near(answers({}, [['Flatten'], last], []).logits, [7, 2, 0.4]);
});

import assert from 'node:assert/strict';
import { before, type TestContext, test } from 'node:test';
import type { Mask } from '@thaw/common/labels/label.ts';
import type { TaskName } from '@thaw/common/task-names.ts';
import { assertNear } from '@thaw/common/testing/assert-near.ts';
import { type Graph, graphVersion } from '@thaw/graph/graph.ts';
import { addLayer } from '@thaw/graph/infer.ts';
import type { Layer } from '@thaw/graph/layers/layer.ts';
import type { Loss } from '@thaw/graph/output-spec.ts';
import { layerChain } from '@thaw/graph/testing/layer-chain.ts';
import { imageInput } from '@thaw/tasks/modalities/images/to-input.ts';
import { plainCrossEntropy } from '@thaw/tasks/objectives/classification/losses.ts';
import { randomPixels, randomWeights, smallPreprocessing, smallSide } from '@thaw/training/testing/small-model.ts';
import { createEngine } from './create-engine.ts';
import type { Engine, LossSums, MicroBatch } from './engine.ts';

const classes = 3;
const microBatch = 4;
let engine: Engine;

before(async () => {
  engine = await createEngine({ kind: 'cpu', threads: 1, gpus: 0 });
});

type Row = readonly [path: string, kind: string, config: Record<string, unknown>];

/** Pooling, a dense layer, and what follows it. */
function aGraph(dense: Record<string, unknown>, ...after: readonly Row[]): Graph {
  const layers = new Map<string, Layer>();
  const rows: readonly Row[] = [
    ['backbone/input', 'InputLayer', { batch_input_shape: [null, smallSide, smallSide, 3] }],
    ['head/pool', 'GlobalAveragePooling2D', {}],
    ['head/dense', 'Dense', { units: classes, ...dense }],
    ...after,
  ];
  let last: string | null = null;
  for (const [path, kind, config] of rows) {
    last = addLayer(layers, { path, kind, config, inputs: last === null ? [] : [last] }).path;
  }
  return { version: graphVersion, layers: [...layers.values()], input: 'backbone/input', output: last ?? '' };
}

/** The head is trained. */
function openProgram(graph: Graph, loss: Loss = plainCrossEntropy) {
  const model = engine.loadModel(graph, randomWeights(graph), imageInput(smallPreprocessing));
  const trainable = ['head/dense/bias', 'head/dense/kernel'];
  const program = model.stageProgram({
    trainable,
    seed: 1,
    blockSize: microBatch,
    microBatch,
    task: 'imageClassification',
    loss,
  });
  return {
    program,
    dispose(): void {
      program.dispose();
      model.dispose();
    },
  };
}

/** Gradient and sums of one micro-batch, its last row of weight 0. */
function gradientOf(
  graph: Graph,
  { loss, ...changes }: Partial<MicroBatch> & { readonly loss?: Loss } = {},
): { readonly gradient: number[]; readonly sums: LossSums } {
  const { program, dispose } = openProgram(graph, loss);
  try {
    const sampleIds = ['a', 'b', 'c', 'd'];
    const features = program.features(Buffer.concat(sampleIds.map(randomPixels)));
    const batch = {
      features,
      labels: Float32Array.of(0, 1, 2, 0),
      weights: Float32Array.of(1, 1, 1, 0),
      sampleIds,
      epoch: 0,
      ...changes,
    };
    const { gradient, ...sums } = program.gradients(batch);
    return { gradient: [...gradient], sums };
  } finally {
    dispose();
  }
}

test('computing a new gradient does not overwrite a previously returned gradient', () => {
  const { program, dispose } = openProgram(aGraph({ activation: 'softmax' }));
  const sampleIds = ['a', 'b', 'c', 'd'];
  const features = program.features(Buffer.concat(sampleIds.map(randomPixels)));
  const weights = new Float32Array(microBatch).fill(1);
  const gradientFor = (label: number, target?: Float32Array): Float32Array => {
    const labels = new Float32Array(microBatch).fill(label);
    return program.gradients({ features, labels, weights, sampleIds, epoch: 0 }, target).gradient;
  };
  const first = gradientFor(0);
  const before = first.slice();
  assert.notDeepEqual(gradientFor(1), before);
  assert.deepEqual(first, before);
  const target = new Float32Array(first.length);
  assert.equal(gradientFor(0, target), target);
  assert.deepEqual(target, before);
  dispose();
});

test('a separate final softmax layer gives the same gradients as a softmax in the last dense layer', () => {
  const expected = gradientOf(aGraph({ activation: 'softmax' }));
  assert.ok(expected.gradient.every((value) => value !== 0));
  assert.deepEqual(gradientOf(aGraph({}, ['head/output', 'Softmax', {}])), expected);
  assert.deepEqual(gradientOf(aGraph({}, ['head/output', 'Activation', { activation: 'softmax' }])), expected);
});

test('a softmax in the middle of a model is not mistaken for the output activation', () => {
  const middle = gradientOf(aGraph({ activation: 'softmax' }, ['head/output', 'Softmax', {}]));
  const end = gradientOf(aGraph({ activation: 'softmax' }));
  assert.notDeepEqual(middle.gradient, end.gradient);
});

test('the cross-entropy loss and gradient for a mixup label are the weighted mean of those for each label', () => {
  const graph = aGraph({ activation: 'softmax' });
  const others = Float32Array.of(1, 1, 0, 2);
  const share = 0.375;
  const own = gradientOf(graph);
  const other = gradientOf(graph, { labels: others });
  const found = gradientOf(graph, { mixed: { labels: others, share } });
  const mixture = (a: number, b: number): number => share * a + (1 - share) * b;
  assert.ok(Math.abs(found.sums.loss - mixture(own.sums.loss, other.sums.loss)) < 1e-5);
  for (const [i, value] of found.gradient.entries()) {
    assert.ok(Math.abs(value - mixture(own.gradient[i] as number, other.gradient[i] as number)) < 1e-5, `${i}`);
  }
  // The larger part is the partner's, so its class is the right one.
  assert.equal(found.sums.metrics.correct, other.sums.metrics.correct);
  assert.notEqual(own.sums.metrics.correct, other.sums.metrics.correct);
  const half = gradientOf(graph, { mixed: { labels: others, share: 0.5 } });
  assert.equal(half.sums.metrics.correct, own.sums.metrics.correct);
});

test('a model that ends in sigmoids trains with binary cross-entropy', () => {
  const loss = { kind: 'binaryCrossEntropy', labelSmoothing: 0 } as const;
  const { sums, gradient } = gradientOf(aGraph({ activation: 'sigmoid' }), { loss });
  assert.ok(sums.loss > 0 && gradient.some((value) => value !== 0));
});

const unsuitable: readonly { readonly name: string; readonly graph: Graph }[] = [
  { name: 'a sigmoid', graph: aGraph({ activation: 'sigmoid' }) },
  { name: 'no activation', graph: aGraph({}) },
  {
    name: 'a convolution with softmax',
    graph: aGraph(
      {},
      ['head/reshape', 'Reshape', { target_shape: [1, 1, classes] }],
      ['head/output', 'SeparableConv2D', { filters: classes, kernel_size: [1, 1], activation: 'softmax' }],
    ),
  },
];

for (const { name, graph } of unsuitable) {
  test(`a model that ends in ${name} is rejected for cross-entropy training`, () => {
    assert.throws(() => gradientOf(graph), {
      name: 'ThawError(HeadMismatch)',
      message: new RegExp(`^${graph.output}: .*crossEntropy .*softmax`),
    });
  });
}

test('the loss and gradient are correct for a model that joins consecutive video clips along the time axis', () => {
  const graph = layerChain(
    [3],
    ['time_line', 'JoinWindows', { windows: 2 }],
    ['output', 'Conv2D', { filters: 2, kernel_size: [1, 1], activation: 'softmax' }],
  );
  // It outputs 1/4 and 3/4 for any input.
  const weights = new Map([
    ['backbone/output/bias', { shape: [2], data: Float32Array.of(0, Math.log(3)) }],
    ['backbone/output/kernel', { shape: [1, 1, 3, 2], data: new Float32Array(6) }],
  ]);
  const model = engine.loadModel(graph, weights, imageInput(smallPreprocessing));
  const program = model.stageProgram({
    trainable: ['backbone/output/bias'],
    seed: 1,
    blockSize: 1,
    microBatch: 1,
    task: 'semanticSegmentation',
    loss: plainCrossEntropy,
  });
  const features = new Float32Array(2 * program.partition.boundaryFloats);
  const mask: Mask = { kind: 'mask', width: 32, height: 16, classes: new Uint8Array(32 * 16).fill(1) };
  const batch = { features, labels: [mask], weights: Float32Array.of(2), sampleIds: ['a'], epoch: 0 };
  const { loss, gradient } = program.gradients(batch);
  assertNear([loss, ...gradient], [2 * Math.log(4 / 3), 0.5, -0.5]);
  assertNear(program.outputs(features), [0.25, 0.75, 0.25, 0.75]);
  program.dispose();
  model.dispose();
});

/** A program for a model whose logits are its features. */
function passingOn(context: TestContext, graph: Graph, task: TaskName, samples: number) {
  const kernel = graph.layers.at(-1)?.weights.find(({ role }) => role === 'kernel')?.shape ?? [];
  const weights = new Map([
    ['backbone/output/bias', { shape: [2], data: new Float32Array(2) }],
    ['backbone/output/kernel', { shape: kernel, data: Float32Array.of(1, 0, 0, 1) }],
  ]);
  const model = engine.loadModel(graph, weights, imageInput(smallPreprocessing));
  const sizes = { seed: 1, blockSize: samples, microBatch: samples };
  const program = model.stageProgram({ trainable: ['backbone/output/bias'], ...sizes, task, loss: plainCrossEntropy });
  context.after(() => {
    program.dispose();
    model.dispose();
  });
  return program;
}

test('sample weights scale the training loss but not the per-sample evaluation losses', (context) => {
  const graph = layerChain([2], ['output', 'Dense', { units: 2, activation: 'softmax' }]);
  const program = passingOn(context, graph, 'imageClassification', 4);
  const outputs = Float32Array.of(0.25, 0.75, 0.8, 0.2, 0.6, 0.4, 0.9, 0.1);
  const [features, labels] = [outputs.map(Math.log), [1, 1, 0, 0]];
  const losses = [0.75, 0.2, 0.6, 0.9].map((right) => -Math.log(right));
  const weights = Float32Array.of(2, 1, 0.5, 0);
  const { loss, metrics, gradient } = program.gradients({
    features,
    labels,
    weights,
    sampleIds: [...'abcd'],
    epoch: 0,
  });
  const ofFirstClass = 2 * 0.25 + 0.8 + 0.5 * (0.6 - 1);
  assertNear([loss, ...gradient], [-Math.log(0.75 ** 2 * 0.2 * 0.6 ** 0.5), ofFirstClass, -ofFirstClass]);
  assert.deepEqual(metrics, { correct: 2 });
  const evaluated = program.evaluate(features, labels);
  assertNear(
    [...evaluated.outputs, ...evaluated.losses, ...program.lossesOf(outputs, labels)],
    [...outputs, ...losses, ...losses],
  );
});

test('the segmentation loss is the cross-entropy averaged over all cells of the output grid', (context) => {
  const graph = layerChain([2, 3, 2], ['output', 'Conv2D', { filters: 2, kernel_size: [1, 1], activation: 'softmax' }]);
  const program = passingOn(context, graph, 'semanticSegmentation', 1);
  const features = Float32Array.from({ length: 12 }, (_, i) => (i % 2) * Math.log(3));
  const mask: Mask = { kind: 'mask', width: 3, height: 2, classes: Uint8Array.of(1, 1, 1, 1, 0, 0) };
  const { loss } = program.gradients({
    features,
    labels: [mask],
    weights: Float32Array.of(1),
    sampleIds: ['a'],
    epoch: 0,
  });
  assertNear([loss], [(4 * Math.log(4 / 3) + 2 * Math.log(4)) / 6]);
});

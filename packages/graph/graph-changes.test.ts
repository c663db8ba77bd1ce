import assert from 'node:assert/strict';
import { test } from 'node:test';
import { chosenRates, withDropout } from './dropout.ts';
import type { Graph } from './graph.ts';
import { replaceHead } from './head.ts';
import { kerasName } from './keras-name.ts';
import type { Layer } from './layers/layer.ts';
import { modelOutput } from './model-output.ts';
import { withoutPackedAttention, withPackedAttention } from './packed-attention.ts';
import { previousTaskClasses, previousTaskGraph, previousTaskLoss, previousTaskSuffix } from './previous-task.ts';
import { contextLengthOf, withSequenceLength } from './sequence-length.ts';
import { layerChain } from './testing/layer-chain.ts';

function aLayer(path: string, given: Partial<Layer> = {}): Layer {
  return { path, kind: 'Dense', config: {}, inputs: [], weights: [], outputShape: [4], ...given };
}

function aGraph(...layers: readonly Layer[]): Graph {
  return { input: layers[0]?.path ?? '', output: layers.at(-1)?.path ?? '', layers, blocks: [] } as unknown as Graph;
}

const weightsOf = (...names: readonly string[]): Layer['weights'] =>
  names.map((name) => ({ name, shape: [1], role: 'kernel' }));

test("a dropout rate set in the job replaces the pretrained model's rates and disables stochastic depth", () => {
  const own = { embedded: 0.1, attention: 0.2, branches: 0.3 };
  assert.deepEqual(chosenRates(own, { source: {} }), own);
  assert.deepEqual(chosenRates(own, { rate: 0.5 }), { embedded: 0.5, attention: 0.5 });
});

test("a transformer's embedding, attention and residual dropout rates are each applied to the right layer", () => {
  const paths = ['bert/places', 'bert/places_norm', 'bert/block_0_output', 'bert/block_0_mlp1', 'bert/block_0_mlp2'];
  const graph = aGraph(...paths.map((path) => aLayer(path)), aLayer('bert/block_0_look', { kind: 'Attention' }));
  const dropped = (rates: Parameters<typeof withDropout>[1]) =>
    withDropout(graph, rates).layers.flatMap(({ path, dropout }) => (dropout ? [[path.slice(5), dropout]] : []));
  assert.deepEqual(dropped({ embedded: 0.1, attention: 0.2, attended: 0.3, mixed: 0.4 }), [
    ['places_norm', { rate: 0.1 }],
    ['block_0_output', { rate: 0.3 }],
    ['block_0_mlp2', { rate: 0.4 }],
    ['block_0_look', { rate: 0.2 }],
  ]);
  assert.deepEqual(dropped({ branches: 0.2, attended: 0.3 }), [
    ['block_0_output', { rate: 0.2, isWhole: true }],
    ['block_0_mlp2', { rate: 0.2, isWhole: true }],
  ]);
  assert.deepEqual(dropped({ attention: 0 }), []);
});

test("a model's output size and the rescaling of its predictions are read from its last layer", () => {
  const outputOf = (outputShape: number[], given: Partial<Layer> = {}) =>
    modelOutput(aGraph(aLayer('a'), aLayer('b', { outputShape, ...given })));
  assert.deepEqual(outputOf([7]), { outputs: 7, scale: { scale: 1, offset: 0 } });
  assert.deepEqual(outputOf([2, 3, 7]).grid, { height: 2, width: 3 });
  assert.deepEqual(outputOf([5, 7]).grid, { height: 1, width: 5 });
  const rescaling = { kind: 'Rescaling', config: { scale: 20, offset: 3 } };
  assert.deepEqual(outputOf([1], rescaling).scale, { scale: 20, offset: 3 });
  assert.deepEqual(outputOf([1], { kind: 'Rescaling', config: { scale: 20 } }).scale, { scale: 20, offset: 0 });
  for (const other of [
    { kind: 'Attention', config: { scale: 20 } },
    { kind: 'Rescaling', config: { scale: [20, 30] } },
    { kind: 'Rescaling', config: { scale: 20, offset: [3, 4] } },
  ]) {
    assert.deepEqual(outputOf([2], other).scale, { scale: 1, offset: 0 });
  }
});

test('a model with several position embeddings has the context length of the shortest one', () => {
  const positions = (config: Layer['config']) => aLayer('p', { kind: 'Positions', config });
  assert.equal(contextLengthOf(aGraph(positions({ input_dim: 514, offset: 2 }))), 512);
  const rotary = aLayer('r', { kind: 'Rotary', config: { places: 100 } });
  assert.equal(contextLengthOf(aGraph(positions({ input_dim: 512 }), rotary)), 100);
  assert.equal(contextLengthOf(aGraph(aLayer('a'))), Number.POSITIVE_INFINITY);
});

test('sequence packing gives attention layers the token IDs, which mark the boundaries between texts', () => {
  const attention = aLayer('look', { kind: 'Attention', config: { heads: 2 }, inputs: ['q', 'k', 'v'] });
  const graph = aGraph(aLayer('tokens'), attention, aLayer('end', { inputs: ['look'] }));
  const apart = withPackedAttention(graph);
  assert.deepEqual(apart.layers[1]?.inputs, ['q', 'k', 'v', 'tokens']);
  assert.equal(apart.layers[2], graph.layers[2]);
  assert.deepEqual(withoutPackedAttention(apart), graph);
  const masked = aGraph(aLayer('tokens'), { ...attention, inputs: ['q', 'k', 'v', 'mask'] });
  assert.deepEqual(withPackedAttention(masked).layers[1], { ...apart.layers[1], config: { heads: 2, apart: true } });
  assert.deepEqual(withoutPackedAttention(masked), masked);
});

test('the pretraining loss is inferred as cross-entropy for softmax, and binary cross-entropy for sigmoid', () => {
  const ending = (given: Partial<Layer>) => previousTaskLoss(aGraph(aLayer('end', given))).kind;
  assert.equal(ending({ config: { activation: 'softmax' } }), 'crossEntropy');
  assert.equal(ending({ kind: 'Softmax' }), 'crossEntropy');
  assert.deepEqual(previousTaskLoss(aGraph(aLayer('end', { kind: 'Softmax' }))), {
    kind: 'crossEntropy',
    labelSmoothing: 0,
  });
  assert.equal(ending({ config: { activation: 'sigmoid' } }), 'binaryCrossEntropy');
  assert.throws(() => ending({ config: {} }), { code: 'NotSupported', message: /found linear .*softmax/ });
  assert.deepEqual(
    [[10], [2, 10]].map((outputShape) => previousTaskClasses(aGraph(aLayer('a', { outputShape })))),
    [10, 0],
  );
});

test("a fine-tuned model is evaluated on its pretraining task with the original classifier's weights", () => {
  const shared = [
    aLayer('a', { weights: weightsOf('a/kernel') }),
    aLayer('b', { weights: weightsOf('b/kernel', 'b/bias') }),
  ];
  const old = aGraph(...shared, aLayer('old', { weights: weightsOf('old/kernel') }));
  const job = aGraph(...shared, aLayer('new'));
  assert.deepEqual(previousTaskSuffix(old, job, ['b/bias']), ['b/bias', 'old/kernel']);
  assert.deepEqual(previousTaskSuffix(aGraph(...shared), job, []), ['b/bias']);
});

test('a layer path is converted to a Keras layer name without slashes', () => {
  assert.deepEqual(['backbone/block/conv', 'head/output'].map(kerasName), ['block_conv', 'head_output']);
});

test('evaluation on the pretraining task is rejected if the original classifier is incompatible', () => {
  const source = (middle: string, units: number) =>
    layerChain([4, 4, 3], ['middle', middle], ['end', 'Dense', { units, activation: 'sigmoid' }]);
  assert.deepEqual(previousTaskGraph(source('GlobalMaxPooling2D', 2), [8, 8, 3]).layers[0]?.outputShape, [8, 8, 3]);
  for (const [graph, message] of [
    [source('GlobalMaxPooling2D', 1), /backbone\/end: found an output of \[1\]; expected two classes or more$/],
    [source('Flatten', 2), /classifier .* 8 x 8 x 3/],
    [
      layerChain([4, 4, 3], ['middle', 'GlobalMaxPooling2D'], ['end', 'Dense', { units: 2, activation: 'relu' }]),
      /found relu .*softmax/,
    ],
  ] as const) {
    assert.throws(() => previousTaskGraph(graph, [8, 8, 3]), { code: 'NotSupported', message });
  }
});

test('a new sequence length is refused if it exceeds the context length or changes weight shapes', () => {
  const tokens = ['tokens', 'Embedding', { input_dim: 9, output_dim: 2 }] as const;
  const placed = layerChain([4], tokens, ['places', 'Positions', { input_dim: 6 }]);
  assert.deepEqual(
    [withSequenceLength(placed, 6)?.layers.at(-1)?.outputShape, withSequenceLength(placed, 7)],
    [[6, 2], null],
  );
  assert.deepEqual(withSequenceLength(layerChain([4], tokens), 6), layerChain([6], tokens));
  assert.equal(
    withSequenceLength(layerChain([4], tokens, ['flat', 'Flatten'], ['end', 'Dense', { units: 2 }]), 5),
    null,
  );
});

test('a keypoint model stores its skeleton definition in its head', () => {
  const skeleton = { names: ['nose'], mirrored: [0], sigmas: [0.1], links: [] };
  const head = [{ kind: 'convolution', filters: 10, size: 1, activation: 'linear', skeleton }] as const;
  const graph = replaceHead(layerChain([2, 2, 3]), { cut: 'input', head, inputShape: [2, 2, 3] });
  assert.deepEqual(modelOutput(graph).skeleton, skeleton);
});

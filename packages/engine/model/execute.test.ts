import assert from 'node:assert/strict';
import { before, test } from 'node:test';
import * as tf from '@tensorflow/tfjs-core';
import type { Graph } from '@thaw/graph/graph.ts';
import type { Layer } from '@thaw/graph/layers/layer.ts';
import { randomPixels, randomWeights, smallGraph, smallSide } from '@thaw/training/testing/small-model.ts';
import { createEngine } from '../create-engine.ts';
import { type Compile, runEagerly } from '../tensor-function.ts';
import { applyOutputActivation, compile, execute, type Operation, type RunOptions } from './execute.ts';
import { disposeFolded, foldWeights } from './folded-weights.ts';

const graph = smallGraph();
const weights = randomWeights(graph);
const paths = graph.layers.map(({ path }) => path);
const [first, second] = ['backbone/block1_bn', 'backbone/block2_bn'];
const whole = compile(graph, paths, [graph.output]);

before(() => createEngine({ kind: 'cpu', threads: 1, gpus: 0 }));

const layerAt = (path: string): Layer => graph.layers.find((layer) => layer.path === path) as Layer;
const value = (name: string) => tf.tensor(weights.get(name)?.data ?? [], [...(weights.get(name)?.shape ?? [])]);

function answerOf(operations: readonly Operation[], options: Partial<RunOptions> = {}): number[] {
  return tf.tidy(() => {
    const input = tf.div(tf.tensor(randomPixels('a'), [1, smallSide, smallSide, 3], 'float32'), 255);
    const outputs = execute(operations, new Map([[graph.input, input]]), { value, mask: null, ...options });
    return [...(outputs.get(graph.output)?.dataSync() ?? [])];
  });
}

function assertNear(found: readonly number[], expected: readonly number[]): void {
  const isNear = expected.every((one, i) => Math.abs(one - (found[i] as number)) < 1e-6);
  assert.ok(isNear && expected.length > 0, `${found}; expected ${expected}`);
}

test("batch norm is folded into the preceding linear layer only if nothing else uses that layer's output", () => {
  const reader = { ...layerAt('backbone/block1_relu'), path: 'backbone/other', inputs: ['backbone/block1_conv'] };
  const branching: Graph = { ...graph, layers: [...graph.layers, reader] };
  const activated = {
    ...graph,
    layers: graph.layers.map((one) => (one.path === first ? { ...one, kind: 'ReLU' } : one)),
  } as Graph;
  const cases: readonly (readonly [why: string, operations: readonly Operation[], folded: readonly string[]])[] = [
    ['the third one follows an activation', whole, [first, second]],
    ['a layer of another kind follows', compile(activated, paths, []), [second]],
    ['an output is kept', compile(graph, paths, ['backbone/block1_conv']), [second]],
    ['an output has another reader', compile(branching, paths, []), [second]],
    ['one sees its own input', compile(graph, paths, [], new Set([second])), [first]],
    ['a layer is outside the part', compile(graph, paths.slice(paths.indexOf(first)), []), [second]],
  ];
  for (const [why, operations, folded] of cases) {
    assert.deepEqual(
      operations.flatMap(({ normalization }) => normalization?.path ?? []),
      folded,
      why,
    );
  }
});

test("a layer's output is freed after its last consumer, unless it is requested as an output", () => {
  const readersOf = (operations: readonly Operation[]): string[] =>
    operations.filter(({ lastReads }) => lastReads.includes('backbone/block1_relu')).map(({ layer }) => layer.path);
  assert.deepEqual(readersOf(whole), ['backbone/block2_add']);
  assert.deepEqual(readersOf(compile(graph, paths, ['backbone/block1_relu'])), []);
});

test("folding batch norm into frozen layers preserves the model's outputs", () => {
  const expected = answerOf(compile(graph, paths, [graph.output], new Set([first, second])));
  assertNear(answerOf(whole), expected);
  const { numTensors } = tf.memory();
  const changing = new Set([`${first}/gamma`, 'head/dense_1/bias']);
  let constants: ReturnType<typeof foldWeights> = new Map();
  tf.tidy(() => {
    constants = foldWeights(whole, { value, compile: runEagerly, changing });
  });
  assert.deepEqual(
    Array.from(constants.keys(), ({ layer }) => layer.path),
    ['backbone/block2_depthwise', 'backbone/block3_conv', 'head/dense', 'head/output'],
  );
  assertNear(answerOf(whole, { constants, inference: true }), expected);
  disposeFolded(constants);
  assert.equal(tf.memory().numTensors, numTensors);
});

test('softmax gives the same probabilities whether it is fused into the output layer or is a separate layer', () => {
  const logits = answerOf(whole, { logitsOf: graph.output });
  const finished = (layer: Layer): number[] =>
    tf.tidy(() => [...applyOutputActivation(tf, layer, tf.tensor([logits])).dataSync()]);
  const total = logits.reduce((sum, logit) => sum + Math.exp(logit), 0);
  const softmax = logits.map((logit) => Math.exp(logit) / total);
  assertNear(answerOf(whole), softmax);
  assertNear(finished(layerAt(graph.output)), softmax);
  const activation = { ...layerAt(graph.output), kind: 'Activation', weights: [] } as Layer;
  assertNear(finished(activation), softmax);
});

test('after batch norm folding, inference needs only the folded weights and gives the same outputs', (context) => {
  const constants = tf.tidy(() => foldWeights(whole, { value, compile: runEagerly }) as never);
  context.after(() => disposeFolded(constants));
  const unfolded = (name: string) => (name.startsWith('backbone/block3_bn') ? value(name) : assert.fail(name));
  assertNear(answerOf(whole, { constants, value: unfolded, inference: true }), answerOf(whole));
  const kept = tf.tidy(() => {
    const inputs = new Map([[graph.input, tf.zeros([1, smallSide, smallSide, 3])]]);
    const outputs = execute(whole, inputs, { value, mask: null, inference: true });
    return [...outputs].filter(([, { isDisposed }]) => !isDisposed).map(([path]) => path);
  });
  assert.deepEqual(kept, [graph.output]);
});

test("batch norm folding processes a large model's layers in groups of limited size", () => {
  const [folded] = whole as [Operation];
  const groupsOf = (...millions: number[]): number => {
    const operations = millions.map((size) => {
      const weights = folded.layer.weights.map((spec) => ({ ...spec, shape: [size, 2 ** 20] }));
      return { ...folded, layer: { ...folded.layer, weights } };
    });
    let groups = 0;
    const counting: Compile = (build) => {
      groups += 1;
      return runEagerly(build);
    };
    tf.tidy(() => disposeFolded(foldWeights(operations, { value, compile: counting })));
    return groups;
  };
  assert.deepEqual([groupsOf(2, 2), groupsOf(2, 2, 1), groupsOf(5, 1, 3, 1)], [1, 2, 3]);
});

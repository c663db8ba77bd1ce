// LoRA adapters in the engine: they initially change nothing, and merging them into their layers preserves the outputs.

import assert from 'node:assert/strict';
import { before, test } from 'node:test';
import type { Weights } from '@thaw/common/tensors/tensor.ts';
import { adaptersFor } from '@thaw/graph/adapters/adapted-layers.ts';
import { initialAdapterWeights, withAdapters, withoutAdapters } from '@thaw/graph/adapters/adapters.ts';
import { mergeAdapters } from '@thaw/graph/adapters/merge-adapters.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import { inputShapeOf } from '@thaw/graph/grid.ts';
import { replaceHead } from '@thaw/graph/head.ts';
import { inflate } from '@thaw/graph/inflate.ts';
import { clipModality } from '@thaw/tasks/modalities/clips/clips.ts';
import { imageInput } from '@thaw/tasks/modalities/images/to-input.ts';
import { plainCrossEntropy } from '@thaw/tasks/objectives/classification/losses.ts';
import { randomPixels, randomWeights, smallGraph, smallPreprocessing } from '@thaw/training/testing/small-model.ts';
import { createEngine } from './create-engine.ts';
import type { Engine } from './engine.ts';

const blockSize = 4;
const plain = smallGraph();
const adapted = withAdapters(plain, adaptersFor(plain, { rank: 2, alpha: 3, layers: ['backbone/**'] }));

let engine: Engine;
// The engine that is opened last computes for the whole process, which other test files may share.
before(async () => {
  engine = await createEngine({ kind: 'cpu', threads: 1, gpus: 0 });
});

function answersOf(graph: Graph, weights: Weights, toInput = imageInput(smallPreprocessing)): Float32Array {
  const model = engine.loadModel(graph, weights, toInput);
  const program = model.stageProgram({
    trainable: ['head/output/bias'],
    seed: 1,
    blockSize,
    microBatch: blockSize,
    task: 'imageClassification',
    loss: plainCrossEntropy,
  });
  const outputs = program.outputs(program.features(Buffer.concat(samplesOf(graph).map(randomPixels)))).slice();
  program.dispose();
  model.dispose();
  return outputs;
}

/** A clip has one image per frame. */
function samplesOf(graph: Graph): string[] {
  const [frames = 1] = inputShapeOf(graph).slice(0, -3);
  return Array.from({ length: blockSize * frames }, (_, i) => `sample-${i}`);
}

function distance(a: Float32Array, b: Float32Array): number {
  return Math.max(...a.map((value, i) => Math.abs(value - (b[i] as number))));
}

test('LoRA adapters on convolutions start as a no-op, and merging them preserves the outputs', () => {
  assert.equal(adapted.adapters?.length, 2);
  const drawn = randomWeights(adapted);
  const before = answersOf(plain, drawn);
  assert.ok(distance(answersOf(adapted, new Map([...drawn, ...initialAdapterWeights(adapted, 1)])), before) < 1e-6);
  const learned = answersOf(adapted, drawn);
  assert.ok(distance(learned, before) > 1e-3);
  const merged = mergeAdapters(adapted, drawn);
  assert.deepEqual([...merged.keys()].sort(), [...randomWeights(plain).keys()].sort());
  assert.ok(distance(answersOf(withoutAdapters(adapted), merged), learned) < 1e-6);
});

test('merging LoRA adapters into 3D convolutions preserves the outputs', () => {
  const frames = 3;
  const trunk = replaceHead(plain, { cut: 'block3_bn', head: [], inputShape: inputShapeOf(plain) });
  const inflated = inflate(trunk, randomWeights(trunk), frames);
  assert.ok(inflated);
  const output = { kind: 'dense', units: 3, activation: 'softmax', useBias: true } as const;
  const head = [{ kind: 'globalAveragePooling' } as const, output];
  const inputShape = [frames, ...inputShapeOf(plain)];
  const network = replaceHead(inflated.graph, { cut: 'block3_bn', head, inputShape });
  const withThem = withAdapters(network, adaptersFor(network, { rank: 2, alpha: 3, layers: ['backbone/**'] }));
  const drawn = randomWeights(withThem);
  const toInput = clipModality.toInput({ ...smallPreprocessing, frames, framesPerSecond: 10 });
  const learned = answersOf(withThem, drawn, toInput);
  assert.ok(distance(learned, answersOf(network, drawn, toInput)) > 1e-3);
  assert.ok(distance(learned, answersOf(network, mergeAdapters(withThem, drawn), toInput)) < 1e-6);
});

// Dropout in transformer models is applied where transformers applies it, with masks that do not depend on the batch.

import assert from 'node:assert/strict';
import { before, test } from 'node:test';
import * as tf from '@tensorflow/tfjs-core';
import { adaptersFor } from '@thaw/graph/adapters/adapted-layers.ts';
import { withAdapters } from '@thaw/graph/adapters/adapters.ts';
import { withDropout } from '@thaw/graph/dropout.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import { bert } from '@thaw/models/transformers/families/bert.ts';
import { distilbert } from '@thaw/models/transformers/families/distilbert.ts';
import { gpt2 } from '@thaw/models/transformers/families/gpt2.ts';
import type { TextFamily } from '@thaw/models/transformers/family.ts';
import { textGraph } from '@thaw/models/transformers/text-graph.ts';
import { textModality } from '@thaw/tasks/modalities/texts/texts.ts';
import { plainCrossEntropy } from '@thaw/tasks/objectives/classification/losses.ts';
import { withTargets } from '@thaw/tasks/tasks.ts';
import { randomWeights } from '@thaw/training/testing/small-model.ts';
import { createEngine } from './create-engine.ts';
import type { Engine } from './engine.ts';
import { compile, execute } from './model/execute.ts';

const [positions, width, heads, tokens] = [6, 8, 2, 20];
const sizes = { blocks: 2, heads, width, inner: 12, tokens, positions, epsilon: 1e-5, labels: [] };
const rates = { embedded: 0.1, attention: 0.2, attended: 0.3, mixed: 0.4 };
const graphOf = (family: TextFamily): Graph =>
  textGraph({ family, ...sizes, dropout: rates }, { sequenceLength: positions, isPooled: false });

let engine: Engine;
// The engine that is opened last computes for the whole process, which other test files may share.
before(async () => {
  engine = await createEngine({ kind: 'cpu', threads: 1, gpus: 0 });
});

/** Runs all layers of a text with a factor in place of each mask. Returns what was asked for, and the outputs. */
function run(graph: Graph, factor: (path: string) => number) {
  const weights = randomWeights(graph);
  const asked: string[] = [];
  const outputs = execute(
    compile(
      graph,
      graph.layers.map(({ path }) => path),
      [],
    ),
    new Map([[graph.input, tf.tensor2d([1, 2, 3, 4, 5, 6], [1, positions])]]),
    {
      value: (name) => tf.tensor(weights.get(name)?.data ?? [], [...(weights.get(name)?.shape ?? [])]),
      mask: ({ path, dropout }, shape) => {
        asked.push(`${path.replace('backbone/', '')} ${dropout?.rate} [${shape}]`);
        return tf.fill([...shape], factor(path));
      },
    },
  );
  return { asked, at: (path: string) => [...(outputs.get(`backbone/${path}`)?.dataSync() ?? [])] };
}

test('each model family applies dropout at the same layers as Hugging Face Transformers', () => {
  const vectors = `[1,${positions},${width}]`;
  const shares = `[1,${heads},${positions},${positions}]`;
  const blocks = (...of: string[]): string[] => [0, 1].flatMap((block) => of.map((one) => `block_${block}_${one}`));
  const { attended: _none, ...distilled } = rates;
  for (const [family, own, expected] of [
    [gpt2, rates, [`places 0.1 ${vectors}`, ...blocks(`attention 0.2 ${shares}`, `output 0.3 ${vectors}`, `mlp2 0.4 ${vectors}`)]],
    [bert, rates, [`places_norm 0.1 ${vectors}`, ...blocks(`attention 0.2 ${shares}`, `output 0.3 ${vectors}`, `mlp2 0.4 ${vectors}`)]],
    [distilbert, distilled, [`places_norm 0.1 ${vectors}`, ...blocks(`attention 0.2 ${shares}`, `mlp2 0.4 ${vectors}`)]],
    [gpt2, { branches: 0.5 }, blocks('output 0.5 [1,1,1]', 'mlp2 0.5 [1,1,1]')],
  ] as const) // biome-ignore format: a table
    assert.deepEqual(run(withDropout(graphOf(family), own), () => 1).asked, expected, family.title);
});

test('a transformer block returns its input unchanged if dropout zeroes the attention and MLP outputs', () => {
  const graph = withDropout(graphOf(gpt2), rates);
  const adapted = withAdapters(graph, adaptersFor(graph, { rank: 2, alpha: 2, layers: ['block_*_output'] }));
  for (const network of [graph, adapted]) {
    const { at } = run(network, (path) => (/output|mlp2/.test(path) ? 0 : 1));
    assert.deepEqual(at('block_1_add2'), at('places'));
  }
});

test('dropout applies to the attention weights, not to the attention output', () => {
  const graph = withDropout(graphOf(gpt2), rates);
  const given = run(graph, () => 1).at('block_0_attention');
  const doubled = run(graph, (path) => (path.endsWith('attention') ? 2 : 1)).at('block_0_attention');
  const apart = doubled.map((value, i) => Math.abs(value - 2 * (given[i] as number)));
  assert.ok(Math.max(...apart) < 1e-5);
});

test("a text's dropout mask does not depend on the other texts in its batch", () => {
  const microBatch = 2;
  const plain = withTargets(graphOf(gpt2), 'languageModeling');
  const rows = (...firsts: number[]): Uint8Array =>
    new Uint8Array(Int32Array.from({ length: microBatch * positions }, (_, i) => (firsts[Math.floor(i / positions)] as number) + (i % positions)).buffer); // biome-ignore format: one row after the other
  const gradientOf = (graph: Graph, { own, epoch = 0, seed = 1 }: { own: 0 | 1; epoch?: number; seed?: number }) => {
    const model = engine.loadModel(graph, randomWeights(graph), textModality.toInput({ tokens: positions }));
    const program = model.stageProgram({
      trainable: ['backbone/block_1_mlp1/kernel', 'backbone/block_1_mlp2/kernel'],
      seed,
      blockSize: microBatch,
      microBatch,
      task: 'languageModeling',
      loss: plainCrossEntropy,
    });
    const features = program.features(own === 0 ? rows(1, 9) : rows(13, 1));
    const sampleIds = own === 0 ? ['own', 'b'] : ['c', 'own'];
    const weights = Float32Array.of(1 - own, own);
    const { gradient } = program.gradients({ features, labels: new Float32Array(2), weights, sampleIds, epoch });
    const found = {
      gradient: [...gradient],
      features: [...features].slice(own * (features.length / 2)).slice(0, features.length / 2),
    };
    program.dispose();
    model.dispose();
    return found;
  };
  const dropping = withDropout(plain, rates);
  const first = gradientOf(dropping, { own: 0 });
  assert.deepEqual(gradientOf(dropping, { own: 1 }), first);
  assert.notDeepEqual(gradientOf(dropping, { own: 0, epoch: 1 }).gradient, first.gradient);
  assert.notDeepEqual(gradientOf(dropping, { own: 0, seed: 2 }).gradient, first.gradient);
  const without = gradientOf(plain, { own: 0 });
  assert.notDeepEqual(without.gradient, first.gradient);
  assert.deepEqual(without.features, first.features);
});

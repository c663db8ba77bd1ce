// A chat model runs its LM head only at the loss positions, even if the head has an adapter.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Mask } from '@thaw/common/labels/label.ts';
import { adaptersFor } from '@thaw/graph/adapters/adapted-layers.ts';
import { withAdapters } from '@thaw/graph/adapters/adapters.ts';
import { allAdapters, selectTrainable } from '@thaw/graph/stages/select.ts';
import type { DecoderFacts } from '@thaw/models/transformers/decoder-facts.ts';
import { llama } from '@thaw/models/transformers/families/llama.ts';
import { textGraph } from '@thaw/models/transformers/text-graph.ts';
import { textModality } from '@thaw/tasks/modalities/texts/texts.ts';
import { withTargets } from '@thaw/tasks/tasks.ts';
import { randomWeights } from '@thaw/training/testing/small-model.ts';
import { createEngine } from './create-engine.ts';

const [positions, tokens] = [8, 40];
const facts: DecoderFacts = {
  family: llama,
  blocks: 1,
  heads: 2,
  width: 8,
  inner: 16,
  tokens,
  positions,
  epsilon: 1e-5,
  labels: [],
  dropout: {},
  keyHeads: 2,
  headWidth: 4,
  hasBiasedMlp: false,
  hasHeadNorms: false,
  isTied: false,
  biases: 'none',
  rotary: { base: 100 },
};
const labels: Mask[] = [[3, 4], [6]].map((learned) => {
  const classes = Uint8Array.from({ length: positions }, (_, place) => Number(learned.includes(place)));
  return { kind: 'mask', width: positions, height: 1, classes };
});

test('a LoRA adapter on the LM head gets a non-zero gradient', async () => {
  const engine = await createEngine({ kind: 'cpu', threads: 1, gpus: 0 });
  const plain = withTargets(textGraph(facts, { sequenceLength: positions, isPooled: false }), 'chat');
  const layers = ['backbone/vocabulary'];
  const graph = withAdapters(plain, adaptersFor(plain, { rank: 2, alpha: 2, layers }));
  const trainable = selectTrainable(graph, [allAdapters]).tensors.map(({ name }) => name);
  const model = engine.loadModel(graph, randomWeights(graph), textModality.toInput({ tokens: positions }));
  const program = model.stageProgram({
    trainable,
    seed: 1,
    blockSize: 2,
    microBatch: 2,
    lossPositionsMax: 2,
    task: 'chat',
    loss: { kind: 'nextToken' },
  });
  const rows = Int32Array.from({ length: 2 * positions }, (_, i) => (7 * i) % tokens);
  const features = program.features(Buffer.from(rows.buffer));
  const weights = Float32Array.of(1, 1);
  const { gradient } = program.gradients({ features, labels, weights, sampleIds: ['a', 'b'], epoch: 0 });
  assert.ok(Math.max(...gradient.map(Math.abs)) > 1e-3);
  assert.equal(program.evaluate(features, labels).outputs.length, 2);
  program.dispose();
  model.dispose();
});

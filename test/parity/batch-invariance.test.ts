// Cached features must be bitwise identical at any position in a block, although TensorFlow's matmul does not treat the
// block's 32 rows alike.

import assert from 'node:assert/strict';
import { it } from 'node:test';
import { createEngine } from '@thaw/engine/create-engine.ts';
import { blockSize } from '@thaw/graph/block-size.ts';
import { bert } from '@thaw/models/transformers/families/bert.ts';
import type { TextFacts } from '@thaw/models/transformers/family.ts';
import { textGraph } from '@thaw/models/transformers/text-graph.ts';
import { textModality } from '@thaw/tasks/modalities/texts/texts.ts';
import { plainCrossEntropy } from '@thaw/tasks/objectives/classification/losses.ts';
import { randomWeights } from '@thaw/training/testing/small-model.ts';
import { skipWithoutTensorflow } from '../support/tensorflow.ts';

const [positions, tokens] = [16, 50];
const facts: TextFacts = {
  family: bert,
  blocks: 1,
  heads: 2,
  width: 24,
  inner: 32,
  tokens,
  positions,
  epsilon: 1e-5,
  labels: ['calm', 'loud'],
  dropout: {},
};

it("BERT's pooled output for a text is bitwise identical when the batch order is reversed", {
  skip: await skipWithoutTensorflow(),
}, async () => {
  const graph = textGraph(facts, { sequenceLength: positions, isPooled: true });
  const engine = await createEngine({ kind: 'tensorflow', threads: 1, gpus: 0 });
  const model = engine.loadModel(graph, randomWeights(graph), textModality.toInput({ tokens: positions }));
  const program = model.stageProgram({
    trainable: [`${graph.output}/kernel`],
    seed: 1,
    blockSize,
    microBatch: blockSize,
    task: 'textClassification',
    loss: plainCrossEntropy,
  });
  assert.deepEqual(program.partition.boundary, ['backbone/pooler']);
  const samples = Array.from({ length: blockSize }, (_, i) =>
    Int32Array.from({ length: positions }, (_, place) => (7 * i + place * place) % tokens),
  );
  const featuresOf = (rows: readonly Int32Array[]): Float32Array[] => {
    const features = program.features(Buffer.concat(rows.map(({ buffer }) => new Uint8Array(buffer))));
    return rows.map((_, row) => features.slice(row * facts.width, (row + 1) * facts.width));
  };
  assert.deepEqual(featuresOf(samples.toReversed()), featuresOf(samples).toReversed());
});

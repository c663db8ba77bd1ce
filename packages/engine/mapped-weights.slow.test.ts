// TensorFlow uses large frozen matrices memory-mapped in their stored dtype, with results bitwise identical to float32
// copies.

import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { storedFormOf } from '@thaw/common/tensors/large-tensor.ts';
import { piecesAsStored } from '@thaw/common/tensors/safetensors.ts';
import type { Weights } from '@thaw/common/tensors/tensor.ts';
import { selectTrainable } from '@thaw/graph/stages/select.ts';
import type { ResolvedJob } from '@thaw/job/resolved-job.ts';
import type { TextFacts } from '@thaw/models/transformers/family.ts';
import { transformerFacts } from '@thaw/models/transformers/read-config.ts';
import { textGraph } from '@thaw/models/transformers/text-graph.ts';
import { textModality } from '@thaw/tasks/modalities/texts/texts.ts';
import { withTargets } from '@thaw/tasks/tasks.ts';
import { weightDigests } from '@thaw/training/cache/prefix-key.ts';
import { sourceWeightsIn } from '@thaw/training/stage/source-weights.ts';
import { syntheticWeights } from '../../test/support/fixtures/synthetic-model.ts';
import { temporaryFolder } from '../../test/support/fixtures/temporary-folder.ts';
import { skipWithoutTensorflow } from '../../test/support/tensorflow.ts';
import { createEngine } from './create-engine.ts';

const sequenceLength = 16;
const config = {
  model_type: 'llama',
  num_hidden_layers: 2,
  num_attention_heads: 2,
  hidden_size: 64,
  intermediate_size: 4112,
  vocab_size: 4112,
  max_position_embeddings: sequenceLength,
  tie_word_embeddings: true,
};
const facts = transformerFacts(config, 'config.json') as TextFacts;
const graph = withTargets(textGraph(facts, { sequenceLength, isPooled: false }), 'languageModeling');
// The backward pass goes through the frozen second block and the LM head.
const select = ['backbone/block_0_mlp2'];
const job = { stages: [{ select }] } as unknown as ResolvedJob;
const skip = await skipWithoutTensorflow();

async function computedWith(weights: Weights): Promise<readonly Float32Array[]> {
  const engine = await createEngine({ kind: 'tensorflow', threads: 1, gpus: 0 });
  const model = engine.loadModel(graph, weights, textModality.toInput({ tokens: sequenceLength }));
  const trainable = selectTrainable(graph, select).tensors.map(({ name }) => name);
  const sizes = { seed: 1, blockSize: 2, microBatch: 2 };
  const program = model.stageProgram({ trainable, ...sizes, task: 'languageModeling', loss: { kind: 'nextToken' } });
  const features = program.features(
    Buffer.from(Int32Array.from({ length: 2 * sequenceLength }, (_, i) => 97 * i).buffer),
  );
  const batch = { features, labels: [0, 0], weights: Float32Array.of(1, 1), sampleIds: ['a', 'b'], epoch: 0 };
  const generator = model.generator({ sequenceLength });
  const found = [features, program.gradients(batch).gradient, generator.read([5, 300])];
  for (const one of [generator, program, model]) one.dispose();
  return found;
}

let expected: Promise<readonly Float32Array[]> | undefined;

for (const type of ['F32', 'F16', 'BF16'] as const) {
  test(`memory-mapped ${type} weights give the same features, gradients and logits as float32 copies`, {
    skip,
  }, async (context) => {
    const file = path.join(await temporaryFolder(context), 'blob');
    const made = syntheticWeights(graph, type);
    await writeFile(file, piecesAsStored(made));
    const source = sourceWeightsIn(file, { graph, job, log: { warn: () => assert.fail('the file is mapped') } });
    const mapped = [...source].filter(([, tensor]) => storedFormOf(tensor)?.type === type).map(([name]) => name);
    assert.equal(mapped.length, 6, 'the table, and five of the six wide matrices');
    assert.ok(!mapped.includes('backbone/block_0_mlp2/kernel'));
    const table = mapped.find((name) => name.endsWith('/embeddings')) as string;
    assert.equal(weightDigests(source)(table), weightDigests(made)(table), 'features have the same keys');
    expected ??= computedWith(new Map([...made].map(([name, { shape, data }]) => [name, { shape, data }])));
    assert.ok((await expected).every((values) => values.some((value) => Math.abs(value) > 0)));
    assert.deepEqual(await computedWith(source), await expected);
  });
}

test('weights that cannot be memory-mapped are read into memory, and the reason is logged', async (context) => {
  const file = path.join(await temporaryFolder(context), 'blob');
  const made = syntheticWeights(graph, 'BF16');
  await writeFile(file, piecesAsStored(made));
  const said: unknown[] = [];
  const log = { warn: (_: unknown, text?: unknown) => void said.push(text) };
  const source = sourceWeightsIn(file, { graph, job, log, map: () => assert.fail('mmap failed with ENODEV') });
  for (const name of made.keys()) assert.equal(weightDigests(source)(name), weightDigests(made)(name));
  assert.match(said.join(), /^weights .*ENODEV; .*copy/);
});

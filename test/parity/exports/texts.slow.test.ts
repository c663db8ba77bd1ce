// Exported text models accept any sequence length, and match a Thaw model built for exactly that length.

import assert from 'node:assert/strict';
import { mkdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, describe, it } from 'node:test';
import * as tf from '@tensorflow/tfjs-core';
import { transformerFacts } from '@thaw/models/transformers/read-config.ts';
import '@tensorflow/tfjs-backend-cpu';
import { keyedStream } from '@thaw/common/random/stream.ts';
import type { TaskName } from '@thaw/common/task-names.ts';
import type { Weights } from '@thaw/common/tensors/tensor.ts';
import { writePieces } from '@thaw/models/large-fields.ts';
import { onnxFile } from '@thaw/models/onnx/write-onnx.ts';
import { modelProgram } from '@thaw/models/program/model-program.ts';
import { savedModelFile } from '@thaw/models/saved-model/write-saved-model.ts';
import type { TextFacts } from '@thaw/models/transformers/family.ts';
import { textGraph } from '@thaw/models/transformers/text-graph.ts';
import { exportPythons } from '../../support/exported-predictions.ts';
import { temporaryFolder } from '../../support/fixtures/temporary-folder.ts';
import { layerOutput } from '../../support/layer-gradients.ts';

const distanceMax = 1e-5;
/** Sequence lengths in training and in inference. */
const [trained, asked] = [16, [5, 23]];

const sizes = { num_hidden_layers: 2, num_attention_heads: 2, hidden_size: 8, intermediate_size: 16 };
const ofBert = { ...sizes, vocab_size: 40, max_position_embeddings: 32 };
const ofGpt = { n_layer: 2, n_head: 2, n_embd: 8, n_positions: 32, vocab_size: 40 };
const names = { 0: 'a', 1: 'b', 2: 'c' };

const networks: readonly { readonly task: TaskName; readonly config: object; readonly answer: string }[] = [
  { task: 'languageModeling', config: { model_type: 'gpt2', ...ofGpt }, answer: 'logits' },
  {
    task: 'textClassification',
    config: { model_type: 'bert', ...ofBert, architectures: ['BertForSequenceClassification'], id2label: names },
    answer: 'probabilities',
  },
  {
    task: 'tokenClassification',
    config: { model_type: 'roberta', ...ofBert, architectures: ['RobertaForTokenClassification'], id2label: names },
    answer: 'probabilities',
  },
];

const pythons = await exportPythons();
const skip = typeof pythons === 'string' ? pythons : false;
const folder = await temporaryFolder({ after });

const graphOf = (facts: TextFacts, places: number) =>
  textGraph(facts, { sequenceLength: places, isPooled: true, hasTokenHead: true });

function drawnWeights(facts: TextFacts): Weights {
  const specs = graphOf(facts, trained).layers.flatMap(({ weights }) => weights);
  return new Map(
    specs.map(({ name, shape }) => {
      const stream = keyedStream(3, 'initialise', 'exported', facts.family.type, name);
      const length = shape.reduce((product, size) => product * size, 1);
      return [name, { shape, data: Float32Array.from({ length }, () => 2 * stream.uniform() - 1) }];
    }),
  );
}

const tokensOf = (length: number): number[] => Array.from({ length }, (_, i) => (7 * i + 3) % 40);

function softmax(logits: readonly number[]): number[] {
  const powers = logits.map(Math.exp);
  const total = powers.reduce((sum, power) => sum + power, 0);
  return powers.map((power) => power / total);
}

type Answers = Readonly<Record<string, number[] | number[][]>>[][];

describe('exported text models', { skip }, async () => {
  if (typeof pythons === 'string') return;
  await tf.setBackend('cpu');
  const prepared = networks.map(({ config, ...own }, i) => {
    const facts = transformerFacts(config, 'a test') as TextFacts;
    return { ...own, facts, weights: drawnWeights(facts), model: path.join(folder, String(i)) };
  });
  const requests: object[] = [];
  for (const { task, facts, weights, model } of prepared) {
    const network = {
      graph: graphOf(facts, trained),
      weights,
      task,
      preprocessing: { tokens: trained },
      temperature: 1,
    };
    const program = modelProgram(network, 'prepared');
    await mkdir(path.join(model, 'saved_model'), { recursive: true });
    await writePieces(path.join(model, 'model.onnx'), onnxFile(program, {}));
    await writePieces(path.join(model, 'saved_model', 'saved_model.pb'), savedModelFile(program));
    for (const length of asked) {
      const rows = path.join(model, `${length}.rows`);
      await writeFile(rows, Int32Array.from(tokensOf(length)));
      requests.push({ model, rows, shape: [length] });
    }
  }
  for (const [name, python] of Object.entries(pythons)) {
    it(`give the same outputs in the ${name} runtime as in Thaw, at several sequence lengths`, async () => {
      const script = path.join(import.meta.dirname, '..', '..', 'support', 'exported.py');
      const found = JSON.parse(await python.run(script, [name, JSON.stringify(requests)])) as Answers;
      for (const [i, { answer, facts, weights }] of prepared.entries()) {
        for (const [j, length] of asked.entries()) {
          const graph = graphOf(facts, length);
          const input = { shape: [1, length], data: Float32Array.from(tokensOf(length)) };
          const one = { name: facts.family.title, kinds: [], graph };
          const expected = layerOutput(one, { input, weights: new Map(weights) }).get('output') as Float32Array;
          const said = found[asked.length * i + j]?.[0]?.[answer] as number[][];
          const numbers = (answer === 'logits' ? said.map(softmax) : said).flat();
          assert.equal(numbers.length, expected.length);
          const distance = expected.reduce((most, value, at) => Math.max(most, Math.abs(value - (numbers[at] as number))), 0); // biome-ignore format: one line
          assert.ok(distance <= distanceMax, `${facts.family}, ${length} tokens: ${distance}`);
        }
      }
    });
  }
});

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { EngineKind } from '@thaw/common/environment/installed-image.ts';
import { keyedStream } from '@thaw/common/random/stream.ts';
import type { Weights } from '@thaw/common/tensors/tensor.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import { withPackedAttention } from '@thaw/graph/packed-attention.ts';
import { bert } from '@thaw/models/transformers/families/bert.ts';
import { gemma3 } from '@thaw/models/transformers/families/gemma.ts';
import { gpt2 } from '@thaw/models/transformers/families/gpt2.ts';
import { qwen3 } from '@thaw/models/transformers/families/qwen3.ts';
import type { TextFamily } from '@thaw/models/transformers/family.ts';
import { textGraph } from '@thaw/models/transformers/text-graph.ts';
import { textModality } from '@thaw/tasks/modalities/texts/texts.ts';
import { skipWithoutTensorflow } from '../../test/support/tensorflow.ts';
import { createEngine } from './create-engine.ts';
import type { EngineModel } from './engine.ts';
import { modelParts } from './model-parts.ts';

const sequenceLength = 48;
const vocabulary = 40;
const sizes = { blocks: 2, heads: 2, width: 16, inner: 64, tokens: vocabulary, positions: 64 };
const graphOf = (family: TextFamily): Graph =>
  textGraph({ family, ...sizes, epsilon: 1e-5, labels: [], dropout: {} }, { sequenceLength, isPooled: false });
const ofGpt2 = graphOf(gpt2);
const rotary = { base: 100, scaling: { kind: 'linear', factor: 2 } } as const;
const decoder = {
  keyHeads: 1,
  headWidth: 12,
  biases: 'none',
  hasBiasedMlp: false,
  hasHeadNorms: true,
  isTied: true,
  rotary,
} as const;
const ofQwen3 = textGraph(
  { family: qwen3, ...sizes, epsilon: 1e-5, labels: [], dropout: {}, ...decoder },
  { sequenceLength, isPooled: false },
);
// The last block has a sliding window too; only a chunk's last position is used from it.
const slidingDecoder = { ...decoder, sliding: { blocks: [0, 2], window: 5, rotary: { base: 10 } } };
const ofGemma = textGraph(
  { family: gemma3, ...sizes, blocks: 3, epsilon: 1e-5, labels: [], dropout: {}, ...slidingDecoder },
  { sequenceLength, isPooled: false },
);
const skip = await skipWithoutTensorflow();

for (const kind of ['cpu', 'tensorflow'] satisfies EngineKind[]) {
  describe(`text generation on the ${kind} engine`, { skip: kind === 'tensorflow' && skip }, () => {
    for (const [name, graph] of [
      ['GPT-2', ofGpt2],
      ['Qwen3', ofQwen3],
      ['Gemma 3', ofGemma],
    ] as const)
      it(`matches a full forward pass at each token, however the input is split into chunks: ${name}`, async () => {
        const engine = await createEngine({ kind, threads: 1, gpus: 0 });
        const model = engine.loadModel(graph, someWeights(graph), textModality.toInput({ tokens: sequenceLength }));
        const stream = keyedStream(1, 'probe', 'text');
        const text = Array.from({ length: sequenceLength }, () => stream.below(vocabulary));
        const expected = probabilitiesOf(model, text);
        const generator = model.generator({ sequenceLength });
        for (const pieces of [[1, 1, 1, 45], [sequenceLength], [3, 1, 20, 1, 17, 6]]) {
          let read = 0;
          for (const count of pieces) {
            const logits = generator.read(text.slice(read, read + count));
            read += count;
            assert.equal(logits.length, vocabulary);
            for (const [token, probability] of softmax(logits).entries()) {
              const ofWhole = expected[(read - 1) * vocabulary + token] as number;
              assert.ok(Math.abs(probability - ofWhole) < 1e-5, `after ${read}: ${probability}, expected ${ofWhole}`);
            }
          }
          generator.restart(2);
          for (const [token, probability] of softmax(generator.read(text.slice(2, 4))).entries())
            assert.ok(Math.abs(probability - (expected[3 * vocabulary + token] as number)) < 1e-5, 'after going back');
          generator.restart();
        }
        generator.dispose();
        model.dispose();
      });
  });
}

it('packed sequences give the same results as separate ones', { skip }, async () => {
  const engine = await createEngine({ kind: 'tensorflow', threads: 1, gpus: 0 });
  const model = engine.loadModel(
    withPackedAttention(ofQwen3),
    someWeights(ofQwen3),
    textModality.toInput({ tokens: sequenceLength }),
  );
  const stream = keyedStream(2, 'probe', 'texts');
  const [one, two, three] = [12, 17, 12].map((length) => Array.from({ length }, () => stream.below(vocabulary))) as [
    number[],
    number[],
    number[],
  ];
  const answersTo = (row: readonly number[], from: number, count: number): Float32Array => {
    const filled = [...row, ...Array.from({ length: sequenceLength - row.length }, () => -1)];
    return probabilitiesOf(model, filled).slice(from * vocabulary, (from + count) * vocabulary);
  };
  const alone = answersTo(two, 0, two.length);
  const [behind, other] = [one, three].map((before) =>
    answersTo([...before, -1, ...two], before.length + 1, two.length),
  );
  assert.deepEqual(behind, other, 'preceding texts have no effect');
  for (const [i, found] of (behind as Float32Array).entries()) assert.ok(Math.abs(found - (alone[i] as number)) < 1e-6);
  model.dispose();
});

it('the generator rejects a model with non-causal attention', async () => {
  const graph = graphOf(bert);
  const engine = await createEngine({ kind: 'cpu', threads: 1, gpus: 0 });
  const model = engine.loadModel(graph, someWeights(graph), textModality.toInput({ tokens: sequenceLength }));
  assert.throws(() => model.generator({ sequenceLength }), { code: 'ModelInvalid', message: /causal/ });
  model.dispose();
});

it('the generator rejects empty input, KV cache overflow and rewinding to a position not yet cached', async () => {
  const engine = await createEngine({ kind: 'cpu', threads: 1, gpus: 0 });
  const model = engine.loadModel(ofGpt2, someWeights(ofGpt2), textModality.toInput({ tokens: sequenceLength }));
  const generator = model.generator({ sequenceLength: 2 });
  generator.read([5]);
  assert.throws(() => generator.read([]), /0 tokens after 1/);
  assert.throws(() => generator.read([5, 6]), /2 tokens after 1/);
  assert.throws(() => generator.restart(2), /2 tokens in common with 1/);
  generator.restart(1);
  generator.dispose();
  model.dispose();
});

it('transformer blocks that differ only in their weight values share one compiled program', () => {
  const programsOf = (formOf: (weight: string) => string | undefined): number[] => {
    const likenesses = modelParts(ofGemma, formOf).map(({ signature }) => signature);
    return likenesses.map((signature) => likenesses.indexOf(signature));
  };
  assert.deepEqual(
    programsOf(() => undefined),
    [0, 1, 2, 1, 4],
  );
  assert.deepEqual(
    programsOf((weight) => (weight.includes('block_2') ? 'BF16' : undefined)),
    [0, 1, 2, 3, 4],
  );
});

/** Wide enough for the outputs to differ. */
function someWeights({ layers }: Graph): Weights {
  return new Map(
    layers
      .flatMap(({ weights }) => weights)
      .map(({ name, shape, role }) => {
        const stream = keyedStream(1, 'initialise', name);
        const length = shape.reduce((product, size) => product * size, 1);
        const middle = role === 'gamma' ? 1 : 0;
        return [name, { shape, data: Float32Array.from({ length }, () => middle + stream.uniform() - 0.5) }];
      }),
  );
}

function probabilitiesOf(model: EngineModel, text: readonly number[]): Float32Array {
  const program = model.stageProgram({
    trainable:
      model.graph.layers
        .find(({ path }) => path === 'backbone/norm')
        ?.weights.slice(0, 1)
        .map(({ name }) => name) ?? [],
    seed: 1,
    blockSize: 1,
    microBatch: 1,
    task: 'languageModeling',
    loss: { kind: 'nextToken' },
  });
  const block = new Int32Array(sequenceLength);
  block.set(text);
  const outputs = program.outputs(program.features(new Uint8Array(block.buffer)));
  program.dispose();
  return outputs;
}

function softmax(logits: Float32Array): number[] {
  const most = logits.reduce((a, b) => Math.max(a, b));
  const powers = Array.from(logits, (logit) => Math.exp(logit - most));
  const total = powers.reduce((sum, power) => sum + power, 0);
  return powers.map((power) => power / total);
}

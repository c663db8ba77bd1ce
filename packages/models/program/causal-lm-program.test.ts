// Incremental decoding with the exported KV cache matches Thaw's outputs on the whole sequence. A reference interpreter
// runs the ONNX file; test/parity/exports/decoders.check.ts uses the real runtime.

import assert from 'node:assert/strict';
import { before, test } from 'node:test';
import * as tf from '@tensorflow/tfjs-core';
import { transformerFacts } from '../transformers/read-config.ts';
import '@tensorflow/tfjs-backend-cpu';
import { keyedStream } from '@thaw/common/random/stream.ts';
import type { Tensor } from '@thaw/common/tensors/tensor.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import { layerChain } from '@thaw/graph/testing/layer-chain.ts';
import { runOnnx } from '../../../test/support/exported/run-onnx.ts';
import { layerOutput } from '../../../test/support/layer-gradients.ts';
import { relativeDistance } from '../../../test/support/tensor-distance.ts';
import { onnxFile } from '../onnx/write-onnx.ts';
import { requireFormats } from '../require-formats.ts';
import type { TextFacts } from '../transformers/family.ts';
import { textGraph } from '../transformers/text-graph.ts';
import { causalLmProgram, isCausalLm } from './causal-lm-program.ts';
import type { Program } from './program.ts';

before(() => tf.setBackend('cpu'));

const vocabulary = 20;
const text = Array.from({ length: 11 }, (_, i) => (7 * i + 3) % vocabulary);
const sizes = {
  vocab_size: vocabulary,
  max_position_embeddings: 32,
  hidden_size: 8,
  intermediate_size: 12,
  num_hidden_layers: 2,
  num_attention_heads: 4,
  num_key_value_heads: 2,
  head_dim: 6,
};
const configs = [
  { model_type: 'gpt2', n_layer: 2, n_head: 2, n_embd: 8, n_positions: 32, vocab_size: vocabulary },
  { model_type: 'llama', ...sizes, rope_theta: 50 },
  { model_type: 'gemma2', ...sizes, sliding_window: 3, attn_logit_softcapping: 2, final_logit_softcapping: 3 },
  { model_type: 'gemma3_text', ...sizes, sliding_window: 3, sliding_window_pattern: 2, query_pre_attn_scalar: 5 },
];

const graphOf = (config: object): Graph =>
  textGraph(transformerFacts(config, 'a test') as TextFacts, { sequenceLength: text.length, isPooled: false });

function drawnWeights({ layers }: Graph): Map<string, Tensor> {
  return new Map(
    layers
      .flatMap(({ weights }) => weights)
      .map(({ name, shape }) => {
        const stream = keyedStream(3, 'initialise', name);
        const length = shape.reduce((product, size) => product * size, 1);
        return [name, { shape, data: Float32Array.from({ length }, () => 2 * stream.uniform() - 1) }];
      }),
  );
}

/** The second sequence is the first one with two positions of left padding, as pipelines add it. */
const filling = 2;
const rows = {
  input_ids: [[...text], [0, 0, ...text.slice(0, -filling)]],
  attention_mask: [text.map(() => 1), text.map((_, i) => Number(i >= filling))],
  position_ids: [text.map((_, i) => i), text.map((_, i) => (i < filling ? 1 : i - filling))],
};

/**
 * Returns a function that feeds the sequences up to `end` and returns probabilities for the last `wanted` positions.
 */
function readerOf(program: Program): (end: number, wanted: number) => number[][][] {
  const file = Buffer.concat(onnxFile(program, {}));
  const pasts = program.inputs.filter(({ name }) => name.startsWith('past_key_values.'));
  const given = new Map(
    pasts.map(({ name, shape }): [string, tf.Tensor] => [name, tf.zeros(shape.with(0, 2).with(2, 0))]),
  );
  let start = 0;
  return (end, wanted) => {
    for (const [name, both] of Object.entries(rows)) {
      const cut = both.map((row) => row.slice(name === 'attention_mask' ? 0 : start, end));
      given.set(name, tf.tensor2d(cut, undefined, 'int32'));
    }
    const found = runOnnx(file, given.set('num_logits_to_keep', tf.scalar(wanted, 'int32')));
    for (const { name } of pasts) given.set(name, found.get(name.replace('past_key_values', 'present')) as tf.Tensor);
    start = end;
    return tf.softmax(found.get('logits') as tf.Tensor).arraySync() as number[][][];
  };
}

for (const config of configs) {
  test(`${config.model_type} with a KV cache matches the full forward pass, also with left padding`, () => {
    const graph = graphOf(config);
    const weights = drawnWeights(graph);
    const input = { shape: [1, text.length], data: Float32Array.from(text) };
    const whole = layerOutput({ name: 'whole', kinds: [], graph }, { input, weights }).get('output') as Float32Array;
    tf.tidy(() => {
      const read = readerOf(causalLmProgram({ graph, weights }));
      for (const [end, wanted, count] of [
        [5, 2, 2],
        [6, 1, 1],
        [9, 0, 3],
        [11, 7, 2],
      ] as const) {
        for (const [row, found] of read(end, wanted).entries()) {
          const last = end - row * filling;
          const expected = whole.subarray((last - count) * vocabulary, last * vocabulary);
          assert.equal(found.length, count);
          const distance = relativeDistance(Float32Array.from(found.flat()), expected);
          assert.ok(distance < 1e-5, `text ${row} up to ${end}: ${distance}`);
        }
      }
    });
  });
}

test('a language model with RoPE can be exported to ONNX but not to SavedModel', () => {
  const network = (more: object) =>
    ({ graph: graphOf({ ...configs[1], ...more }), task: 'chat', preprocessing: { tokens: text.length } }) as const;
  requireFormats(network({ vocab_size: 1_000_000, hidden_size: 1024 }), ['onnx']);
  assert.throws(() => requireFormats(network({}), ['onnx', 'savedModel']), {
    code: 'NotSupported',
    message: /savedModel .*backbone\/block_0_query_turned \(Rotary\)/,
  });
});

test('export adds a KV cache to GPT-2 for text generation, but not to classifiers or BERT', () => {
  const gpt2 = { ...configs[0] };
  const short = textGraph(transformerFacts({ ...gpt2, n_positions: 3 }, 'a test') as TextFacts, {
    sequenceLength: 3,
    isPooled: false,
  });
  for (const [what, graph, task, expected] of [
    ['GPT-2', graphOf(gpt2), 'languageModeling', true],
    ['a classifier', graphOf(gpt2), 'textClassification', false],
    ['BERT', graphOf({ model_type: 'bert', ...sizes }), 'languageModeling', false],
    [
      'no attention',
      layerChain([4], ['tokens', 'Embedding', { input_dim: 8, output_dim: 4 }]),
      'languageModeling',
      false,
    ],
    ['one length', short, 'languageModeling', false],
  ] as const) {
    assert.equal(isCausalLm({ graph, task }), expected, what);
  }
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as tf from '@tensorflow/tfjs-core';
import type { Mask } from '@thaw/common/labels/label.ts';
import { sequenceMatmul } from '@thaw/graph/layers/sequence-matmul.ts';
import type { DecoderFacts } from '@thaw/models/transformers/decoder-facts.ts';
import { llama } from '@thaw/models/transformers/families/llama.ts';
import { textGraph } from '@thaw/models/transformers/text-graph.ts';
import { textModality } from '@thaw/tasks/modalities/texts/texts.ts';
import { withTargets } from '@thaw/tasks/tasks.ts';
import { randomWeights } from '@thaw/training/testing/small-model.ts';
import { skipWithoutTensorflow } from '../../../test/support/tensorflow.ts';
import { createEngine } from '../create-engine.ts';
import { createStageProgram } from '../stage-program.ts';
import { type ChunkHeight, rowsPerChunk } from './chunked-rows.ts';
import { compileGraphs } from './compile-graph.ts';
import { tensorflowBackend } from './load-tensorflow.ts';

const skip = (await skipWithoutTensorflow()) || (process.arch !== 'x64' && 'only x64 computes in pieces');
const columns = 2 ** 14;
const drawn = (length: number): Float32Array =>
  new Float32Array(length).map((_, i) => ((i * 7919) % 1013) / 1013 - 0.5);

test('the matmul over a large vocabulary is split into the expected chunk sizes for GPT-2, Gemma and Qwen', () => {
  const cases = [
    ['GPT-2', 1024, 50_257, 768, 528],
    ['GPT-2, long texts', 8192, 50_257, 768, 528],
    ['GPT-2, too few rows for two pieces', 1000, 50_257, 768, 1000],
    ['GPT-2, rows for two pieces and a little more', 1200, 50_257, 768, 608],
    ['a small vocabulary', 4096, columns - 1, 768, 4096],
    ['Gemma 3', 4096, 262_144, 640, 528],
    ['Qwen 2.5, whose last piece has 1,920 columns', 4096, 151_936, 896, 832],
    ['Qwen 3, whose last piece has 320 columns', 4096, 151_936, 2560, 4096],
  ] as const;
  for (const [what, rows, columns, depth, expected] of cases)
    assert.equal(rowsPerChunk({ rows, columns, depth }), expected, what);
});

test('a matmul split into row chunks is bitwise identical to the unsplit matmul', {
  skip,
}, async () => {
  await createEngine({ kind: 'tensorflow', threads: 1, gpus: 0 });
  const [rows, depth] = [1024, 896];
  const [vectors, table] = [
    tf.tensor2d(drawn(rows * depth), [rows, depth]),
    tf.tensor2d(drawn(columns * depth), [columns, depth]),
  ];
  const heights: unknown[] = [];
  const program = compileGraphs(tensorflowBackend())<null>((feed, rowByRow) => {
    const [all, matrix] = [feed(() => vectors), feed(() => table) as tf.Tensor2D];
    const compute = ([x]: readonly tf.Tensor[]): tf.Tensor => {
      heights.push(x?.shape[0]);
      return tf.sum(sequenceMatmul(tf, x as tf.Tensor, matrix, true), 1, true);
    };
    return [rowByRow([all], columns, compute), compute([all])];
  });
  const [inPieces, whole] = program.run(null);
  program.dispose();
  tf.dispose([vectors, table]);
  assert.deepEqual(heights, [528, 528, rows]);
  assert.deepEqual(inPieces, whole);
});

const [blockSize, positions, lossPositionsMax] = [8, 160, 130];
const facts: DecoderFacts = {
  family: llama,
  blocks: 1,
  heads: 2,
  width: 8,
  inner: 16,
  tokens: columns,
  positions,
  epsilon: 1e-5,
  keyHeads: 2,
  headWidth: 4,
  hasBiasedMlp: false,
  hasHeadNorms: false,
  isTied: true,
  labels: [],
  dropout: {},
  biases: 'none',
  rotary: { base: 100 },
};
const labels = Array.from({ length: blockSize }, (_, text): Mask => {
  const classes = new Uint8Array(positions).fill(1, positions - lossPositionsMax + text);
  return { kind: 'mask', width: positions, height: 1, classes };
});

for (const [task, height, whole] of [
  ['languageModeling', 640, blockSize * positions],
  ['chat', 528, blockSize * lossPositionsMax],
] as const) {
  test(`evaluation of the ${task} task computes the logits for a limited number of tokens at a time`, {
    skip,
  }, async (context) => {
    await createEngine({ kind: 'tensorflow', threads: 1, gpus: 0 });
    const backend = tensorflowBackend();
    const graph = withTargets(textGraph(facts, { sequenceLength: positions, isPooled: false }), task);
    const weights = new Map(
      [...randomWeights(graph)].map(([name, { data, shape }]) => [name, tf.tensor(data, [...shape])]),
    );
    context.after(() => tf.dispose([...weights.values()]));
    const tokens = Int32Array.from({ length: blockSize * positions }, (_, i) => (i * i) % columns);
    const { mock: operations } = context.mock.method(backend, 'operation');
    const evaluatedWith = (chunkHeight?: ChunkHeight) => {
      const program = createStageProgram({
        graph,
        trainable: ['backbone/norm/scale'],
        seed: 1,
        blockSize,
        microBatch: 1,
        lossPositionsMax,
        task,
        loss: { kind: 'nextToken' },
        toInput: textModality.toInput({ tokens: positions }),
        value: (name) => weights.get(name) as tf.Tensor,
        compile: compileGraphs(backend, {}, chunkHeight),
      });
      const features = program.features(Buffer.from(tokens.buffer));
      operations.resetCalls();
      const evaluated = program.evaluate(features, labels);
      program.dispose();
      const products = operations.calls.filter((call) => call.arguments[0].type === 'MatMul');
      return { evaluated, heights: products.map(({ result }) => result?.[0]?.shape[0]) };
    };
    const [inPieces, atOnce] = [evaluatedWith(), evaluatedWith(({ rows }) => rows)];
    assert.deepEqual([inPieces.heights, atOnce.heights], [[height, height], [whole]]);
    assert.equal(new Set(atOnce.evaluated.losses).size, blockSize);
    assert.deepEqual(inPieces.evaluated, atOnce.evaluated);
  });
}

import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import * as tf from '@tensorflow/tfjs-core';
import type { Mask } from '@thaw/common/labels/label.ts';
import { gpuRowsPerChunk } from '@thaw/common/tensors/gpu-limits.ts';
import type { DecoderFacts } from '@thaw/models/transformers/decoder-facts.ts';
import { llama } from '@thaw/models/transformers/families/llama.ts';
import { textGraph } from '@thaw/models/transformers/text-graph.ts';
import { textModality } from '@thaw/tasks/modalities/texts/texts.ts';
import { withTargets } from '@thaw/tasks/tasks.ts';
import { randomWeights } from '@thaw/training/testing/small-model.ts';
import { skipWithoutTensorflow, tensorflowOn } from '../../test/support/tensorflow.ts';
import { createStageProgram } from './stage-program.ts';
import { compileGraphs } from './tensorflow/compile-graph.ts';
import { tensorflowBackend } from './tensorflow/load-tensorflow.ts';

const skip = await skipWithoutTensorflow();
after(() => skip || tensorflowOn('host'));
const [samples, positions, lossPositionsMax, vocabulary] = [5, 12, 7, 50];
const facts: DecoderFacts = {
  family: llama,
  blocks: 2,
  heads: 2,
  width: 8,
  inner: 16,
  tokens: vocabulary,
  positions,
  epsilon: 1e-5,
  keyHeads: 1,
  headWidth: 4,
  hasBiasedMlp: false,
  hasHeadNorms: false,
  isTied: true,
  labels: [],
  dropout: {},
  biases: 'none',
  rotary: { base: 100 },
};
const labels = Array.from({ length: samples }, (_, text): Mask => {
  const classes = new Uint8Array(positions).fill(1, positions - lossPositionsMax + text);
  return { kind: 'mask', width: positions, height: 1, classes };
});

test('a large GPU tensor is split into chunks of whole rows, with at most 2^28 elements where possible', () => {
  for (const [rows, columns, expected] of [
    [2048, 49_152, 2048],
    [8192, 262_144, 1024],
    [2000, 151_936, 1000],
    [8, 4 * 4096 ** 2, 4],
    [8, 32 * 4096 ** 2, 1],
  ] as const)
    assert.equal(gpuRowsPerChunk({ rows, columns }), expected);
});

for (const task of ['languageModeling', 'chat'] as const) {
  test(`computing layers in chunks on the GPU code path does not change the results for ${task}`, {
    skip,
  }, async (context) => {
    await tensorflowOn('device');
    const backend = tensorflowBackend();
    const graph = withTargets(textGraph(facts, { sequenceLength: positions, isPooled: false }), task);
    const weights = new Map(
      [...randomWeights(graph)].map(([name, { data, shape }]) => [name, tf.tensor(data, [...shape])]),
    );
    context.after(() => tf.dispose([...weights.values()]));
    const tokens = Int32Array.from({ length: samples * positions }, (_, i) => (i * i) % vocabulary);
    const computed = (trainable: readonly string[], chunks: number) => {
      const chunked = new Set<number>();
      const program = createStageProgram({
        graph,
        trainable,
        seed: 1,
        blockSize: samples,
        microBatch: samples,
        lossPositionsMax,
        task,
        loss: { kind: 'nextToken' },
        toInput: textModality.toInput({ tokens: positions }),
        value: (name) => weights.get(name) as tf.Tensor,
        compile: compileGraphs(backend, {}, ({ rows, columns }) => {
          chunked.add(columns);
          return Math.ceil(rows / chunks);
        }),
      });
      const features = program.features(Buffer.from(tokens.buffer));
      const batch = { features, labels, weights: new Float32Array(samples).fill(1), epoch: 0, sampleIds: [] };
      const { gradient } = program.gradients(batch, new Float32Array(2 ** 16));
      const { outputs, losses } = program.evaluate(features, labels);
      program.dispose();
      assert.deepEqual(chunked, new Set([vocabulary, facts.heads * positions ** 2]));
      return [features, outputs, losses, gradient];
    };
    for (const trainable of [['backbone/norm/scale'], [...weights.keys()]]) {
      const whole = computed(trainable, 1);
      for (const chunks of [2, 8])
        for (const [i, values] of computed(trainable, chunks).entries())
          assert.ok(
            values.every((value, at) => Math.abs(value - (whole[i]?.[at] as number)) < 1e-4 * (1 + Math.abs(value))),
          );
      assert.ok(whole.at(-1)?.some((value) => Math.abs(value) > 0.01));
    }
  });
}

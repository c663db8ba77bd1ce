import * as tf from '@tensorflow/tfjs-core';
import { assertNear } from '@thaw/common/testing/assert-near.ts';
import '@tensorflow/tfjs-backend-cpu';
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { unscaled } from '@thaw/graph/output-spec.ts';
import { sumEvaluated } from '../../evaluation/evaluation-sums.ts';
import { newTally } from '../../evaluation/totals.ts';
import { languageModeling, sparseCrossEntropy } from './language-modeling.ts';

const { evaluation } = languageModeling;
const network = { outputs: 50, scale: unscaled };
const ids = ['a#0', 'a#1', 'b#0'];

/** Accumulates losses and token accuracies like a trainer. */
function evaluated(samples: readonly (readonly [loss: number, right: number])[], isTest = true) {
  const part = newTally();
  const counting = evaluation.accumulator({ ...network, temperatures: [], isTest, samples: samples.length });
  for (const [sample, [loss, right]] of samples.entries()) {
    part.add('loss', loss);
    counting.add(part, { sample, label: 0, loss, outputs: Float32Array.of(right) });
  }
  return { parts: [{ part: 0, count: samples.length, badSamples: 0, ...part.totals() }], counts: {} };
}

it('language model evaluation reports perplexity and the texts with the highest loss', () => {
  const found = evaluated([[1, 0.5], [3, 0], [2, 0.25]]); // biome-ignore format: a table
  assert.equal(evaluation.problem(found, { ...network, temperatures: [], samples: 3 }), null);
  const sums = sumEvaluated([found]);
  const { perplexity, nextTokens, loss } = evaluation.metrics(sums, network);
  assert.deepEqual([loss, perplexity, nextTokens], [2, Math.exp(2), 0.25]);
  const { worstMistakes } = evaluation.details(sums, { ...network, names: [], ids: { at: (row) => ids[row] } });
  assert.deepEqual(worstMistakes, [
    { id: 'a#1', figures: { perplexity: Math.exp(3), nextTokens: 0 } },
    { id: 'b#0', figures: { perplexity: Math.exp(2), nextTokens: 0.25 } },
    { id: 'a#0', figures: { perplexity: Math.exp(1), nextTokens: 0.5 } },
  ]);
});

it('language model evaluation keeps per-text results only for the test set', () => {
  assert.deepEqual(evaluated([[1, 0.5]], false).parts[0]?.kept, {});
});

it("a trainer's evaluation report is rejected for a missing loss or token count, or a bad sample index", () => {
  const expected = { ...network, temperatures: [], samples: 1 };
  const found = evaluated([[1, 0.5], [2, 0.5]]); // biome-ignore format: a table
  assert.match(evaluation.problem(found, expected) ?? '', /^reported part 0, .*invalid sample/);
  for (const sums of [{}, { loss: 1 }, { nextTokens: 1 }] as Record<string, number>[]) {
    const without = { ...found, parts: found.parts.map((part) => ({ ...part, sums })) };
    assert.match(evaluation.problem(without, { ...expected, samples: 2 }) ?? '', /part 0, .*missing a sum/);
  }
});

it('evaluating zero texts gives a loss of 0 and a perplexity of 1', () => {
  assert.equal(evaluation.problem(evaluated([]), { ...network, temperatures: [], samples: 1 }), null);
  const metrics = evaluation.metrics(sumEvaluated([evaluated([])]), network);
  assert.deepEqual(metrics, { loss: 0, perplexity: 1, nextTokens: 0, count: 0 });
});

it('language model evaluation fails on a NaN output, and names the sample', () => {
  const samples = [[1, 0.5], [2, Number.NaN]] as const; // biome-ignore format: a table
  assert.throws(() => evaluated(samples), { code: 'NonFinite', message: 'the output for sample 1 is NaN' });
});

it("the sparse cross-entropy gradient is softmax minus one-hot, times each row's weight", async () => {
  await tf.setBackend('cpu');
  tf.tidy(() => {
    const logits = tf.log(tf.tensor2d([1, 2, 5, 2, 1, 1], [2, 3]));
    const gradientOf = tf.grad((rows) => sparseCrossEntropy(tf, rows, tf.tensor1d([2, 1], 'int32')));
    assertNear(gradientOf(logits, tf.tensor1d([8, 4])).dataSync(), [1, 2, 5 - 8, 2, 1 - 4, 1]);
  });
});

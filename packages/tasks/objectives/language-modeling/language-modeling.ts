// Causal language modeling: each position predicts the next token. The text is its own target, so there are no labels.

import type * as tf from '@tensorflow/tfjs-core';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { fixedPointScale } from '@thaw/common/wire/frames/announcement.ts';
import type { Ops } from '@thaw/graph/layers/layer-kind.ts';
import { z } from 'zod';
import { retainedSamplesProblem } from '../../evaluation/totals.ts';
import type { GroundTruth, Learning, Objective, PerTokenLoss } from '../objective.ts';

export const languageModeling: Objective = {
  labels: 'none',
  losses: {
    nextToken: z
      .strictObject({})
      .describe('Next-token cross-entropy, averaged over all tokens of a text, or over the assistant tokens in chat.'),
  },
  metrics: {
    perplexity: { title: 'perplexity', better: 'less', shown: 'number' },
    nextTokens: { title: 'token accuracy', better: 'more', shown: 'percent' },
  },
  output: () => [{ kind: 'vocabulary' }, { kind: 'activation', activation: 'softmax' }],
  learning: nextTokenLearning({ tokens: shiftedTargets, mean: meanOverPositions }),
  evaluation: {
    accumulator: ({ isTest }) => ({
      add(part, { sample, loss, outputs: [tokenAccuracy = Number.NaN] }) {
        if (Number.isNaN(tokenAccuracy)) throw new ThawError('NonFinite', `the output for sample ${sample} is NaN`);
        part.add('nextTokens', tokenAccuracy);
        if (isTest) part.keep('mistakes', { sample, rank: loss, about: { nextTokens: tokenAccuracy } });
      },
      counts: () => ({}),
    }),
    problem({ parts }, { samples }) {
      for (const { part, count, sums, kept } of parts) {
        const sumProblem = count > 0 && !('loss' in sums && 'nextTokens' in sums) ? 'is missing a sum' : null;
        const retainedProblem = retainedSamplesProblem(kept.mistakes?.samples ?? [], samples);
        if (sumProblem || retainedProblem)
          return `reported part ${part}, which ${sumProblem ?? `has ${retainedProblem}`}`;
      }
      return null;
    },
    metrics({ sums, count }) {
      const mean = (name: string): number => (count === 0 ? 0 : (sums[name] ?? 0) / fixedPointScale / count);
      return { loss: mean('loss'), perplexity: Math.exp(mean('loss')), nextTokens: mean('nextTokens'), count };
    },
    details: ({ kept }, { ids }) => ({
      worstMistakes: (kept.mistakes?.samples ?? []).map(({ sample, rank, about }) => ({
        id: ids.at(sample) ?? `sample ${sample}`,
        figures: { perplexity: Math.exp(rank), ...about },
      })),
    }),
  },
  predictions: {
    isGenerative: true,
    output: 'a probability distribution over the vocabulary at each position',
    headings: [
      ['text', ''],
      ['', ''],
    ],
    format: () => ({ fields: {}, shown: [] }),
  },
};

/** Builds the next-token loss, with top-1 token accuracy as the metric. */
export function nextTokenLearning({
  tokens,
  mean,
}: Pick<PerTokenLoss, 'tokens' | 'mean'>): Pick<Learning, 'outputActivation' | 'losses' | 'perToken'> {
  return {
    outputActivation: () => 'softmax',
    losses(ops, batch) {
      const rows = ops.reshape(batch.outputs, [-1, batch.outputs.shape.at(-1) as number]);
      return mean(ops, sparseCrossEntropy(ops, rows, tokens(ops, batch)), batch);
    },
    perToken: { tokens, mean, loss: sparseCrossEntropy, metric: top1Correct },
  };
}

/**
 * Returns the targets shifted by one, [samples * positions]. The last position, which the loss excludes, repeats its
 * own token.
 */
function shiftedTargets(ops: Ops, { targets }: GroundTruth): tf.Tensor1D {
  const [samples = 0, positions = 0] = targets.shape;
  const next = ops.concat(
    [ops.slice(targets, [0, 1], [samples, positions - 1]), ops.slice(targets, [0, positions - 1], [samples, 1])],
    1,
  );
  return ops.cast(ops.reshape(next, [-1]), 'int32') as tf.Tensor1D;
}

/** Averages over all positions except the last, which has no next token. */
function meanOverPositions(ops: Ops, values: tf.Tensor, { targets }: GroundTruth): tf.Tensor {
  const [samples = 0, positions = 0] = targets.shape;
  return ops.mean(ops.slice(ops.reshape(values, [samples, positions]), [0, 0], [samples, positions - 1]), -1);
}

/** Returns each row's target logit and maximum logit, each [rows]. */
function targetAndMaxLogits(ops: Ops, rows: tf.Tensor, tokens: tf.Tensor1D): readonly [tf.Tensor, tf.Tensor] {
  const [count = 0, width = 0] = rows.shape;
  const starts = ops.tensor1d(Int32Array.from({ length: count }, (_, i) => i * width));
  const targetLogits = ops.gather(ops.reshape(rows, [-1]), ops.add(starts, tokens) as tf.Tensor1D);
  // Taking the maximum with the target logit changes no value. It adds a dependency that makes the maximum's consumer
  // the last reader of the logits, so it can overwrite them in place.
  return [targetLogits, ops.maximum(ops.max(rows, 1), targetLogits)];
}

/** Returns 1 for each row whose target has the highest logit, otherwise 0. */
function top1Correct(ops: Ops, rows: tf.Tensor, tokens: tf.Tensor1D): tf.Tensor {
  return ops.cast(ops.greaterEqual(...targetAndMaxLogits(ops, rows, tokens)), 'float32');
}

/** Sparse softmax cross-entropy for each row of logits. The forward pass builds no one-hot matrix. */
export function sparseCrossEntropy(ops: Ops, rows: tf.Tensor, tokens: tf.Tensor1D): tf.Tensor {
  const width = rows.shape[1] as number;
  return ops.customGrad((...args) => {
    const [logits, save] = args as unknown as [tf.Tensor2D, tf.GradSaveFunc];
    const [targetLogits, largest] = targetAndMaxLogits(ops, logits, tokens);
    // Nothing else reads the shifted logits, so exp can reuse their memory.
    const powers = ops.exp(ops.sub(logits, ops.reshape(largest, [-1, 1])));
    const total = ops.sum(powers, 1, true);
    save([ops.div(powers, total), tokens]);
    return {
      value: ops.sub(ops.log(ops.reshape(total, [-1])), ops.sub(targetLogits, largest)),
      // The backward pass can read only saved tensors: the forward pass disposes of the others.
      gradFunc(dy: tf.Tensor, saved: tf.Tensor[]) {
        const [probabilities, tokens] = saved as [tf.Tensor, tf.Tensor1D];
        return ops.mul(ops.sub(probabilities, ops.oneHot(tokens, width)), ops.reshape(dy, [-1, 1]));
      },
    };
  })(rows);
}

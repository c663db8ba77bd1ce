// Supervised fine-tuning (SFT) of chat models: next-token prediction with the loss on assistant tokens only. The label
// is the sequence's loss mask.

import type * as tf from '@tensorflow/tfjs-core';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { Mask } from '@thaw/common/labels/label.ts';
import { fixedPointScale } from '@thaw/common/wire/frames/announcement.ts';
import type { Ops } from '@thaw/graph/layers/layer-kind.ts';
import { languageModeling, nextTokenLearning } from '../language-modeling/language-modeling.ts';
import type { GroundTruth, LossPositions, Objective } from '../objective.ts';

export const chat: Objective<Mask> = {
  labels: 'replies',
  losses: languageModeling.losses,
  metrics: languageModeling.metrics,
  output: languageModeling.output,
  learning: {
    ...nextTokenLearning({ tokens: targetTokens, mean: maskedMean }),
    // A token is predicted at the preceding position.
    lossPositions: ({ classes }) => Array.from(classes.keys()).filter((position) => classes[position + 1] === 1),
    // Weight each sequence by its target count, so that all tokens count equally.
    weightOf: targetTokenCount,
  },
  evaluation: {
    ...languageModeling.evaluation,
    accumulator: ({ isTest }) => ({
      add(part, { sample, label, loss, outputs: [tokenAccuracy = Number.NaN] }) {
        if (Number.isNaN(tokenAccuracy)) throw new ThawError('NonFinite', `the output for sample ${sample} is NaN`);
        const tokens = targetTokenCount(label);
        part.add('tokens', tokens);
        part.add('tokenLoss', tokens * loss);
        part.add('nextTokens', tokens * tokenAccuracy);
        if (isTest) part.keep('mistakes', { sample, rank: loss, about: { nextTokens: tokenAccuracy } });
      },
      counts: () => ({}),
    }),
    metrics({ sums, count }) {
      const tokens = (sums.tokens ?? 0) / fixedPointScale;
      const mean = (name: string): number => (tokens === 0 ? 0 : (sums[name] ?? 0) / fixedPointScale / tokens);
      const loss = mean('tokenLoss');
      return { loss, perplexity: Math.exp(loss), nextTokens: mean('nextTokens'), count };
    },
  },
  predictions: languageModeling.predictions,
};

function targetTokenCount({ classes }: Mask): number {
  return classes.reduce((sum, one) => sum + one, 0);
}

/** Returns the target token for each selected position. */
function targetTokens(ops: Ops, { targets, lossPositions }: GroundTruth): tf.Tensor1D {
  const nextPositions = ops.add((lossPositions as LossPositions).at, ops.scalar(1, 'int32')) as tf.Tensor1D;
  return ops.cast(ops.gather(ops.reshape(targets, [-1]), nextPositions), 'int32') as tf.Tensor1D;
}

/** Returns the mean over target tokens: [samples]. */
function maskedMean(ops: Ops, values: tf.Tensor, { lossPositions }: GroundTruth): tf.Tensor {
  const { count } = lossPositions as LossPositions;
  return ops.div(ops.sum(ops.mul(ops.reshape(values, count.shape), count), 1), ops.maximum(ops.sum(count, 1), 1));
}

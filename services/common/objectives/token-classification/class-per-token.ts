// Token classification, such as named entity recognition (NER) of people, locations or drugs. A label is a mask of
// height 1 with one BIO tag per token.

import type * as tf from '@tensorflow/tfjs-core';
import { ThawError } from '../../errors/thaw-error.ts';
import type { Ops } from '../../layers/layer-kind.ts';
import { classLosses, lossesOfClasses, plainCrossEntropy } from '../classification/losses.ts';
import { gridOf } from '../grid-of.ts';
import { type Mask, unlabelled } from '../label.ts';
import type { Batch, Objective } from '../objective.ts';
import { doubtOfClasses, largestDoubt } from '../suggestion.ts';
import { entityCounting, entityDetails, entityMetrics, entityProblem } from './entity-figures.ts';
import { foundEntities } from './found-entities.ts';

/**
 * Standard deviation of the classifier's initial weights, as in transformers. At the backbone's learning rate they
 * barely change in a few hundred steps, so the backbone adapts to them. Larger values cost two points of F1, and zeros
 * pass no gradient.
 */
const deviation = 0.02;

export const classPerToken: Objective<Mask> = {
  labels: 'entities',
  losses: { crossEntropy: classLosses.crossEntropy },
  metrics: {
    entityF1: { title: 'entity F1', better: 'more', shown: 'percent' },
    tokenAccuracy: { title: 'word accuracy', better: 'more', shown: 'percent' },
  },
  output: ({ names }) => [{ kind: 'dense', units: names.length, activation: 'softmax', useBias: true, deviation }],
  grid: { stride: 1, microBatch: 4, layers: ['dense', 'dropout', 'activation'], head: () => [] },
  learning: {
    ending: () => 'softmax',
    targetSize: ({ outputs, grid }) => gridOf(grid).width * outputs,
    addTarget: addShares,
    losses: lossesOfTokens,
  },
  evaluation: { counting: entityCounting, problem: entityProblem, metrics: entityMetrics, details: entityDetails },
  answers: {
    output: 'the probability of each class of `labels.json` for each token, [tokens, classes]',
    headings: [['entity', 'prob.']],
    answer(sample, outputs, names, seen) {
      if (!outputs.every(Number.isFinite))
        throw new ThawError('NonFinite', `${sample}: the model's output is not finite`);
      const entities = foundEntities(outputs, names, seen?.words ?? []);
      return {
        fields: { entities },
        shown: entities.map(({ class: name, text, score }) => [`${name}: ${text}`, score.toFixed(2)]),
      };
    },
    suggest(outputs, names, seen) {
      const words = seen?.words ?? [];
      const doubts = words.map(({ token }) =>
        doubtOfClasses(outputs.subarray(token * names.length, (token + 1) * names.length)),
      );
      const label = { kind: 'entities', entities: foundEntities(outputs, names, words) } as const;
      return { doubt: largestDoubt(doubts), label };
    },
  },
};

/** Adds a sequence's tags to a target, with equal weight for every labeled token. */
function addShares(row: Float32Array, { classes }: Mask, { share }: { readonly share: number }): void {
  const outputs = row.length / classes.length;
  const labelled = classes.reduce((sum, one) => sum + (one === unlabelled ? 0 : 1), 0);
  for (const [place, tag] of classes.entries()) {
    if (tag !== unlabelled) row[place * outputs + tag] = (row[place * outputs + tag] as number) + share / labelled;
  }
}

function lossesOfTokens(ops: Ops, { outputs, targets }: Batch): tf.Tensor {
  const [samples = 0, places = 0, classes = 0] = outputs.shape;
  const flat = {
    outputs: ops.reshape(outputs, [samples * places, classes]),
    targets: ops.reshape(targets, [samples * places, classes]),
  };
  return ops.sum(ops.reshape(lossesOfClasses(ops, flat, plainCrossEntropy), [samples, places]), 1);
}

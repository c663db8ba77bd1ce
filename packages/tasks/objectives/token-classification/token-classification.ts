// Token classification, such as named entity recognition (NER) of people, locations or drugs. A label is a mask of
// height 1 with one BIO tag per token.

import type * as tf from '@tensorflow/tfjs-core';
import { ignoreIndex, type Mask } from '@thaw/common/labels/label.ts';
import type { Ops } from '@thaw/graph/layers/layer-kind.ts';
import { classLosses, lossesOfClasses, plainCrossEntropy } from '../classification/losses.ts';
import { requireFiniteOutputs } from '../finite-outputs.ts';
import { gridOf } from '../grid-of.ts';
import type { Batch, Objective } from '../objective.ts';
import { marginUncertainty, maxUncertainty } from '../suggestion.ts';
import { decodeEntities } from './decode-entities.ts';
import { entityAccumulator, entityDetails, entityMetrics, entityProblem } from './entity-metrics.ts';

/**
 * Standard deviation of the classifier's initial weights, as in transformers. At the backbone's learning rate they
 * barely change in a few hundred steps, so the backbone adapts to them. Larger values cost two points of F1, and zeros
 * pass no gradient.
 */
const deviation = 0.02;

export const tokenClassification: Objective<Mask> = {
  labels: 'entities',
  losses: { crossEntropy: classLosses.crossEntropy },
  metrics: {
    entityF1: { title: 'entity F1', better: 'more', shown: 'percent' },
    tokenAccuracy: { title: 'word accuracy', better: 'more', shown: 'percent' },
  },
  output({ names }) {
    return [
      { kind: 'dense', units: names.length, activation: 'softmax', useBias: true, deviation, decoding: 'viterbi' },
    ];
  },
  grid: { stride: 1, microBatch: 4, layers: ['dense', 'dropout', 'activation'], head: () => [] },
  linearProbe: { labeledPositions: ({ classes }) => [...classes.keys()].filter((at) => classes[at] !== ignoreIndex) },
  learning: {
    outputActivation: () => 'softmax',
    targetSize: ({ outputs, grid }) => gridOf(grid).width * outputs,
    addTarget: addTagTargets,
    losses: lossesOfTokens,
  },
  evaluation: {
    accumulator: entityAccumulator,
    problem: entityProblem,
    metrics: entityMetrics,
    details: entityDetails,
    trivialBaseline: () => ({ predictor: 'predicting no entities', metric: 'entityF1', value: 0 }),
  },
  predictions: {
    output: 'the probability of each class of `labels.json` for each token, [tokens, classes]',
    headings: [['entity', 'prob.']],
    format(sample, outputs, names, context) {
      requireFiniteOutputs(sample, outputs);
      const entities = decodeEntities(outputs, names, context?.words ?? [], context?.grid?.decoding);
      return {
        fields: { entities },
        shown: entities.map(({ class: name, text, score }) => [`${name}: ${text}`, score.toFixed(2)]),
      };
    },
    suggest(outputs, names, context) {
      const words = context?.words ?? [];
      const uncertainties = words.map(({ token }) =>
        marginUncertainty(outputs.subarray(token * names.length, (token + 1) * names.length)),
      );
      const entities = decodeEntities(outputs, names, words, context?.grid?.decoding);
      const label = { kind: 'entities', entities } as const;
      return { doubt: maxUncertainty(uncertainties), label };
    },
  },
};

/** Adds a sequence's tags to a target, with equal weight for every labeled token. */
function addTagTargets(row: Float32Array, { classes }: Mask, { share }: { readonly share: number }): void {
  const outputs = row.length / classes.length;
  const labeled = classes.reduce((sum, one) => sum + (one === ignoreIndex ? 0 : 1), 0);
  for (const [position, tag] of classes.entries()) {
    if (tag !== ignoreIndex)
      row[position * outputs + tag] = (row[position * outputs + tag] as number) + share / labeled;
  }
}

function lossesOfTokens(ops: Ops, { outputs, targets }: Batch): tf.Tensor {
  const [samples = 0, positions = 0, classes = 0] = outputs.shape;
  const flat = {
    outputs: ops.reshape(outputs, [samples * positions, classes]),
    targets: ops.reshape(targets, [samples * positions, classes]),
  };
  return ops.sum(ops.reshape(lossesOfClasses(ops, flat, plainCrossEntropy), [samples, positions]), 1);
}

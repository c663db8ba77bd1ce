// Single-label classification of images, videos and texts.

import type { Objective } from '../objective.ts';
import { argmax } from './argmax.ts';
import {
  type ClassLoss,
  chanceLoss,
  classActivation,
  classLosses,
  logitsOfClasses,
  lossesOfClasses,
} from './losses.ts';
import { metricsOf } from './metrics.ts';
import { classPredictions } from './predictions.ts';
import { classesProblem } from './problems.ts';
import { classAccumulator } from './tally.ts';
import { classDetails, majorityBaseline } from './test-details.ts';

export const classification: Objective<number> = {
  labels: 'classes',
  losses: classLosses,
  metrics: {
    accuracy: { title: 'accuracy', better: 'more', shown: 'percent' },
    balancedAccuracy: { title: 'balanced accuracy', about: 'mean per-class recall', better: 'more', shown: 'percent' },
    macroF1: { title: 'macro-F1', about: 'mean over the classes', better: 'more', shown: 'number' },
    auc: { title: 'AUC', about: 'one-vs-rest ROC AUC', better: 'more', shown: 'number' },
    top5: { title: 'top 5', about: 'true class in the top five', better: 'more', shown: 'percent', isOptional: true },
  },
  output: ({ names }, loss) => [
    { kind: 'dense', units: names.length, activation: classActivation(loss as ClassLoss), useBias: true },
  ],
  linearProbe: {},
  learning: {
    outputActivation: classActivation,
    addTarget(row, label, { share }) {
      row[label] = (row[label] as number) + share;
    },
    losses: lossesOfClasses,
    logitsOf: logitsOfClasses,
    isCorrect: (logits, label) => argmax(logits) === label,
  },
  evaluation: {
    accumulator: classAccumulator,
    problem: classesProblem,
    metrics: (sums, { outputs }) => metricsOf(sums, outputs),
    proportion: 'accuracy',
    trivialBaseline: majorityBaseline,
    chanceLoss,
    details: classDetails,
  },
  predictions: classPredictions,
};

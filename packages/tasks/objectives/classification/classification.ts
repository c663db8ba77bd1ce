// Single-label classification of images, videos and texts.

import { shareText } from '@thaw/common/text/number-text.ts';
import { labeledProbabilities } from '../finite-outputs.ts';
import type { Objective, PredictionFormat } from '../objective.ts';
import { marginUncertainty } from '../suggestion.ts';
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
import { classesProblem } from './problems.ts';
import { classAccumulator } from './tally.ts';
import { classDetails, majorityBaseline } from './test-details.ts';
import { isUnknown, unknownSamplesMin, unknownThreshold } from './unknown.ts';

/** Formats a classifier's output as a prediction, with classes in descending probability. */
export const classPredictions: PredictionFormat = {
  output: 'one probability per class, in the order of `labels.json`',
  headings: [
    ['label', 'prob.'],
    ['next', ''],
  ],
  format(sample, outputs, names, context) {
    const all = labeledProbabilities(sample, outputs, names);
    // The sort is stable, so ties stay in class order.
    const ranked = all.toSorted((a, b) => b.probability - a.probability);
    const probabilities = Object.fromEntries(all.map(({ label, probability }) => [label, probability]));
    const threshold = context?.scoreMin;
    const unknown = threshold === undefined ? undefined : isUnknown(ranked[0]?.probability ?? 0, threshold);
    return {
      fields: { ...ranked[0], probabilities, ...(unknown !== undefined && { unknown }) },
      ...(unknown && { isUnknown: true }),
      shown: ranked.map(({ label, probability }) => [label, shareText(probability)]),
    };
  },
  suggest(outputs, names) {
    const best = argmax(outputs);
    const label = { kind: 'classes', name: names[best] as string, score: outputs[best] as number } as const;
    return { doubt: marginUncertainty(outputs), label };
  },
};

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
    confidenceThreshold: { fallback: 0, samplesMin: unknownSamplesMin, tune: unknownThreshold },
    proportion: 'accuracy',
    trivialBaseline: majorityBaseline,
    chanceLoss,
    details: classDetails,
  },
  predictions: classPredictions,
};

// Formats a multi-label prediction: the labels that reach their thresholds, in descending probability.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { shareText } from '@thaw/common/text/number-text.ts';
import type { PredictionFormat } from '../objective.ts';

/** The default decision threshold. */
export const defaultThreshold = 0.5;

export const multiLabelPredictions: PredictionFormat = {
  output:
    'one probability per label, in the order of `labels.json`; a sample has the labels whose probability is at least ' +
    'their threshold in `thresholds.json`',
  headings: [
    ['label', 'prob.'],
    ['next', ''],
  ],
  showsAll: true,
  format(sample, outputs, names, context) {
    const all = names.map((label, i) => {
      const threshold = context?.thresholds?.[i] ?? defaultThreshold;
      return { label, probability: outputs[i] as number, threshold };
    });
    const nonFinite = all.find(({ probability }) => !Number.isFinite(probability));
    if (nonFinite) {
      throw new ThawError(
        'NonFinite',
        `${sample}: the probability of "${nonFinite.label}" is ${nonFinite.probability}`,
      );
    }
    const predicted = all
      .filter(({ probability, threshold }) => probability >= threshold)
      .sort((a, b) => b.probability - a.probability);
    return {
      fields: {
        labels: predicted.map(({ label }) => label),
        probabilities: Object.fromEntries(all.map(({ label, probability }) => [label, probability])),
      },
      shown: predicted.map(({ label, probability }) => [label, shareText(probability)]),
    };
  },
};

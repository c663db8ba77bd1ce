// Formats a classifier's output as a prediction, with classes in descending probability.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { shareText } from '@thaw/common/text/number-text.ts';
import type { PredictionFormat } from '../objective.ts';
import { marginUncertainty } from '../suggestion.ts';
import { argmax } from './argmax.ts';

export const classPredictions: PredictionFormat = {
  output: 'one probability per class, in the order of `labels.json`',
  headings: [
    ['label', 'prob.'],
    ['next', ''],
  ],
  format(sample, outputs, names) {
    const all = names.map((label, i) => ({ label, probability: outputs[i] as number }));
    const nonFinite = all.find(({ probability }) => !Number.isFinite(probability));
    if (nonFinite) {
      throw new ThawError(
        'NonFinite',
        `${sample}: the probability of "${nonFinite.label}" is ${nonFinite.probability}`,
      );
    }
    // The sort is stable, so ties stay in class order.
    const ranked = all.toSorted((a, b) => b.probability - a.probability);
    const probabilities = Object.fromEntries(all.map(({ label, probability }) => [label, probability]));
    return {
      fields: { ...ranked[0], probabilities },
      shown: ranked.map(({ label, probability }) => [label, shareText(probability)]),
    };
  },
  suggest(outputs, names) {
    const best = argmax(outputs);
    const label = { kind: 'classes', name: names[best] as string, score: outputs[best] as number } as const;
    return { doubt: marginUncertainty(outputs), label };
  },
};

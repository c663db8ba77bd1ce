// Elementwise functions that are not Keras activations. Models exported as primitive operations need them:
// normalization uses sqrt, and GELU uses erf.

import { badConfig, choiceOf, numberOf } from './layer-config.ts';
import { first, type LayerKind, sameAsInput } from './layer-kind.ts';

const functions = ['abs', 'erf', 'exp', 'log', 'softplus', 'sqrt'] as const;
export type FunctionName = (typeof functions)[number];

/** Applies `function` elementwise. */
export const pointwise: LayerKind = {
  outputShape: sameAsInput((layer) => choiceOf(layer, 'function', functions)),
  run: (ops, call) => ops[choiceOf(call.layer, 'function', functions)](first(call)),
  keras: ({ config }) => ({ function: config.function }),
  isCustom: true,
};

/** Clamps each element to [`min`, `max`]. */
export const clip: LayerKind = {
  outputShape: sameAsInput((layer) => {
    if (numberOf(layer, 'max') < numberOf(layer, 'min')) throw badConfig(layer, 'max', 'at least min');
  }),
  run: (ops, call) => ops.clipByValue(first(call), numberOf(call.layer, 'min'), numberOf(call.layer, 'max')),
  keras: ({ config: { min, max } }) => ({ min, max }),
  isCustom: true,
};

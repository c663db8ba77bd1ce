// The schema of `spec.train.classWeights`.

import { z } from 'zod';
import { emptyObject, oneOf, positive } from './fields.ts';

/**
 * Renames the key "__proto__", which zod would drop. With a trailing space it still matches the same class
 * (text/same-name.ts).
 */
function escapeProtoKey(value: unknown): unknown {
  if (value === null || typeof value !== 'object' || !Object.hasOwn(value, '__proto__')) return value;
  return Object.fromEntries(Object.entries(value).map(([key, weight]) => [key.replace(/^__proto__$/, '$& '), weight]));
}

export const classWeightsSchema = oneOf({
  balanced: emptyObject(
    'Inverse class frequency in the training set: samples / (classes x class samples). The mean weight is 1.',
  ),
  perClass: z.preprocess(
    escapeProtoKey,
    z
      .record(z.string(), positive('Weight of the class.'))
      .describe('Weights by class name. Every class must be listed.'),
  ),
}).describe(
  'Class weights in the training loss, for imbalanced datasets: exactly one key. As in Keras, the weighted sum is ' +
    'divided by the number of samples, and evaluation is unweighted.',
);

export type ClassWeightsChoice = z.infer<typeof classWeightsSchema>;

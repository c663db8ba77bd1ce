// Rejects a prediction whose outputs are NaN or infinite.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';

export function requireFiniteOutputs(sample: string, outputs: Float32Array): void {
  if (!outputs.every(Number.isFinite)) throw new ThawError('NonFinite', `${sample}: the model's output is not finite`);
}

/** Pairs each label with its probability. */
export function labeledProbabilities(sample: string, outputs: Float32Array, names: readonly string[]) {
  return names.map((label, i) => {
    const probability = outputs[i] as number;
    if (Number.isFinite(probability)) return { label, probability };
    throw new ThawError('NonFinite', `${sample}: the probability of "${label}" is ${probability}`);
  });
}

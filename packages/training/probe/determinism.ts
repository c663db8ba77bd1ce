// Checks that an engine returns bitwise identical results for the same input, and builds the error if it does not.

import { viewBytes } from '@thaw/common/data/view-bytes.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';

/** Computes a result twice and returns it. Throws EngineUnavailable when the two differ. */
export function computeTwice(what: string, compute: () => Float32Array): Float32Array {
  const first = compute();
  if (!sameBytes(first, compute())) throw nondeterminismError(`${what} differs between two runs`);
  return first;
}

export function nondeterminismError(what: string): ThawError {
  return new ThawError(
    'EngineUnavailable',
    `the engine is not deterministic (${what}), so training would not be reproducible; ` +
      'use one engine thread (trainers.threads: 1) or another engine',
  );
}

export function sameBytes(a: Float32Array, b: Float32Array): boolean {
  return Buffer.compare(viewBytes(a), viewBytes(b)) === 0;
}

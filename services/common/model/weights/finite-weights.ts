// Checks weights that anybody may have written: a single NaN would make NaN of every feature.

import { ThawError } from '../../errors/thaw-error.ts';

/**
 * Throws ModelInvalid for a number that is not finite. `what` names file and tensor; `first`: where `data` begins in the
 * tensor. It is a plain loop, because models have hundreds of millions of weights.
 */
export function requireFinite(data: Float32Array, what: string, first = 0): void {
  for (let i = 0; i < data.length; i++) {
    if (Number.isFinite(data[i])) continue;
    throw new ThawError('ModelInvalid', `${what}: found ${data[i]} at element ${first + i}; expected finite weights`);
  }
}

// Checks that imported weights are finite. A single NaN would propagate to every feature.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';

/**
 * Throws ModelInvalid for a non-finite value. `what` names the file and tensor, and `first` is the offset of `data` in
 * the tensor. A plain loop is used because models have hundreds of millions of weights.
 */
export function requireFinite(data: Float32Array, what: string, first = 0): void {
  for (let i = 0; i < data.length; i++) {
    if (Number.isFinite(data[i])) continue;
    throw new ThawError('ModelInvalid', `${what}: found ${data[i]} at element ${first + i}; expected finite weights`);
  }
}

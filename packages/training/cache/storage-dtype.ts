// Converts features to their level's storage dtype. Features of a float16 level are rounded as soon as they
// are computed, so training sees the same values on cache hits and misses.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { float16Max, toFloat16 } from '@thaw/common/tensors/half-precision.ts';
import type { Level } from './level.ts';

export type StoredNumbers = Float32Array | Uint16Array;

/** Converts features to the level's dtype. Throws NonFinite if a value overflows float16. */
export function asStored(features: Float32Array, level: Level | null): StoredNumbers {
  if (!level?.isHalf) return features;
  let first = 0;
  while (first < features.length && !(Math.abs(features[first] as number) > float16Max)) first += 1;
  const large = features[first];
  if (large === undefined) return toFloat16(features);
  throw new ThawError(
    'NonFinite',
    `feature value ${large} at ${level.name} exceeds the float16 maximum of ${float16Max}; ` +
      'set model.features.precision to float32, and start a new run',
  );
}

// Builds decoded masks for tests of the mask legend.

import type { PngValues } from '../masks/png-values.ts';

/** Returns an 8-bit grayscale mask, with a single row unless `more` sets a width. */
export function maskValues(values: readonly number[], more: Partial<PngValues> = {}): PngValues {
  const { width = values.length } = more;
  const whole = { width, height: values.length / width };
  const gray = { kind: 'grey', palette: [], white: 255, hasAlpha: false } as const;
  return { ...whole, whole, values: Uint32Array.from(values), ...gray, ...more };
}

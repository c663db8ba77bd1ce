// Makes what is read of a mask's file, for tests of what its values mean.

import type { PngValues } from '../masks/png-values.ts';

/** A mask of 8 bits of grey, in one row unless `more` has a width. */
export function maskValues(values: readonly number[], more: Partial<PngValues> = {}): PngValues {
  const { width = values.length } = more;
  const whole = { width, height: values.length / width };
  const grey = { kind: 'grey', palette: [], white: 255, hasAlpha: false } as const;
  return { ...whole, whole, values: Uint32Array.from(values), ...grey, ...more };
}

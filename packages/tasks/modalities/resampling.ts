// Documents the interpolation used to resize images and frames, for users who preprocess without Thaw. It is written to
// preprocessing.json, but is the same for all models and is not a setting.

export const resampling = { interpolation: 'bicubic', antialias: true } as const;

/** Removes the resampling fields from stored settings, leaving the fields that every version writes. */
export function withoutResampling(stored: unknown): unknown {
  if (typeof stored !== 'object' || stored === null) return stored;
  return Object.fromEntries(Object.entries(stored).filter(([key]) => !Object.hasOwn(resampling, key)));
}

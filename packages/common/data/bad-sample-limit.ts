// The number of corrupt, missing or invalid samples that a job skips before it fails (data.maxBadSamples).

export interface BadSampleLimit {
  /** Fraction of the samples that may be bad. */
  readonly maxBadSamples: number;
  /** Number of samples that may be bad in a small dataset, whatever the fraction. Only the default limit has it. */
  readonly badSampleFloor?: number | undefined;
}

/** Video downloads lose a few percent of their files, and in a small split one file is more than that. */
export const defaultBadSampleLimit = { maxBadSamples: 0.05, badSampleFloor: 5 } as const;

/** The floor never exceeds this fraction, so that a tiny split still measures something. */
const floorFractionMax = 0.25;

/** Returns the limit for a job's `data` field. */
export function badSampleLimitOf({ maxBadSamples }: { readonly maxBadSamples?: number | undefined }): BadSampleLimit {
  return maxBadSamples === undefined ? defaultBadSampleLimit : { maxBadSamples };
}

/** Maximum number of bad samples out of `samples`. */
export function badSamplesAllowed({ maxBadSamples, badSampleFloor = 0 }: BadSampleLimit, samples: number): number {
  // The rounding corrects floating-point error: 0.29 * 100 is less than 29.
  const byFraction = Number((maxBadSamples * samples).toPrecision(15));
  return Math.floor(Math.max(byFraction, Math.min(badSampleFloor, floorFractionMax * samples)));
}

/** A set that is just over its limit passes for one within it about once in a thousand checks of a part. */
const standardErrors = 3;

/** Whether `bad` samples in an evenly spread `part` of a set show that at most `fraction` of the whole set is bad. */
export function showsWithinFraction(fraction: number, part: number, bad: number): boolean {
  return bad < part * fraction - standardErrors * Math.sqrt(part * fraction * (1 - fraction));
}

/** The smallest part that can show this, if it has no bad sample: 172 samples for 5 %. Infinite for a fraction of 0. */
export function conclusivePartMin(fraction: number): number {
  return Math.floor((standardErrors ** 2 * (1 - fraction)) / fraction + 1e-9) + 1;
}

/** Formats the limit for a set of `samples`: "5 %", or a count if the floor allows more. */
export function allowedText(limit: BadSampleLimit, samples: number): string {
  const allowed = badSamplesAllowed(limit, samples);
  const { maxBadSamples } = limit;
  return allowed > badSamplesAllowed({ maxBadSamples }, samples) ? String(allowed) : fractionText(maxBadSamples);
}

/** Formats a fraction as a percentage: 0.01 becomes "1 %". */
export function fractionText(fraction: number): string {
  return `${Number((100 * fraction).toPrecision(3))} %`;
}

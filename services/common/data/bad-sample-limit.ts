// Converts the fraction data.maxBadSamples to a sample count and a percentage, correcting for floating-point error:
// 0.29 * 100 is less than 29.

/** Maximum number of bad samples out of `samples`. */
export function badSamplesAllowed(share: number, samples: number): number {
  return Math.floor(Number((share * samples).toPrecision(15)));
}

/** Formats the fraction as a percentage: 0.01 becomes "1 %". */
export function allowedText(share: number): string {
  return `${Number((100 * share).toPrecision(3))} %`;
}

// Says what data.maxBadSamples allows, in samples and in words. Its share is a decimal fraction, which a float misses by
// a little: 0.29 * 100 is less than 29.

/** How many of so many samples may be bad. */
export function badSamplesAllowed(share: number, samples: number): number {
  return Math.floor(Number((share * samples).toPrecision(15)));
}

export function allowedText(share: number): string {
  return `${Number((100 * share).toPrecision(3))} %`;
}

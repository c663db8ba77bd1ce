// Summarizes measurements as the median and the 10th and 90th percentiles, which show how noisy the machine was.

export interface Spread {
  readonly median: number;
  /** 10th percentile. */
  readonly low: number;
  /** 90th percentile. */
  readonly high: number;
}

/** Needs at least one measurement. */
export function spreadOf(measured: readonly number[]): Spread {
  const sorted = [...measured].sort((a, b) => a - b);
  const last = sorted.length - 1;
  const at = (place: number): number => sorted[place] as number;
  const median = (at(Math.floor(last / 2)) + at(Math.ceil(last / 2))) / 2;
  return { median, low: at(Math.round(last * 0.1)), high: at(Math.round(last * 0.9)) };
}

// Takes and summarizes measurements.

/** The percentiles show how noisy the machine was. */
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

export function meanOf(values: readonly number[]): number {
  return values.reduce((sum, value) => sum + value, 0) / values.length;
}

/** Formats a share between 0 and 1 with one decimal and no percent sign. */
export function percentage(share: number): string {
  return (100 * share).toFixed(1);
}

/** CPU time of all threads of this process during `work`. */
export function cpuMilliseconds(work: () => unknown): number {
  const before = process.cpuUsage();
  work();
  const { user, system } = process.cpuUsage(before);
  return (user + system) / 1000;
}

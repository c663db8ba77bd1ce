// Measures the recovery time of a fault, and goodput: the fraction of a run's time spent on steps that were not
// repeats.

import type { Step } from '../../support/step-log.ts';

export interface Injection {
  /** Milliseconds since 1970. */
  readonly at: number;
  readonly healedAt: number;
}

/** The recovery window after a fault ends. Later delays are not attributed to the fault. */
const aftermathMilliseconds = 5000;

/**
 * The longest interval without a new step, in seconds, from the fault until the next fault or the end of the recovery
 * window. Completing a step that was already in progress does not count as recovery. Null if no step follows the fault.
 */
export function standstillSeconds(steps: readonly Step[], fault: Injection, next: Injection | null): number | null {
  const until = Math.min(fault.healedAt + aftermathMilliseconds, next?.at ?? Number.POSITIVE_INFINITY);
  let from = fault.at;
  let longest: number | null = null;
  for (const { at } of steps) {
    if (at <= fault.at) continue;
    longest = Math.max(longest ?? 0, at - from);
    if (at >= until) break;
    from = at;
  }
  return longest === null ? null : longest / 1000;
}

/** Step time beyond this multiple of the median counts as waiting, not training. */
const usualStepsMax = 2;

/** The fraction of time spent computing steps, from the start of the first step to the end of the last. */
export function goodput(steps: readonly Step[]): number {
  const [first, last] = [steps[0], steps.at(-1)];
  if (!first || !last) return 0;
  const each = steps.map(({ seconds }) => seconds);
  const most = usualStepsMax * quantile(each, 0.5);
  const busy = each.reduce((sum, seconds) => sum + Math.min(seconds, most), 0);
  return busy / ((last.at - first.at) / 1000 + first.seconds);
}

/** The nearest-rank quantile of unsorted values, or NaN if there are none. */
export function quantile(values: readonly number[], share: number): number {
  const sorted = [...values].sort((a, b) => a - b);
  return sorted[Math.max(0, Math.ceil(share * sorted.length) - 1)] ?? Number.NaN;
}

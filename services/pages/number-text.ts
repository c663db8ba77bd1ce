// Number formatting for the pages: few digits, with units, and a dash for missing values.

import { metricRules } from '@thaw/common/tasks.ts';
import { none } from '@thaw/common/text/number-text.ts';

/** Formats a ratio as a percentage, such as 96.2 %. A ratio below 1 is never rounded up to 100 %. */
export function percentText(ratio: number): string {
  if (!Number.isFinite(ratio)) return none;
  return ratio < 1 && ratio >= 0.9995 ? '> 99.9 %' : `${(ratio * 100).toFixed(1)} %`;
}

/** A loss or a score, such as 0.1403, 12.35 or 1.2e+5. */
export function scoreText(value: number): string {
  if (!Number.isFinite(value)) return none;
  const size = Math.abs(value);
  return size >= 1e5 ? value.toExponential(1) : value.toFixed(size < 10 ? 4 : size < 1000 ? 2 : 0);
}

/** A duration, such as 0.4 s, 25.9 s, 2 min 42 s or 3 h 07 min, without line breaks between a number and its unit. */
export function secondsText(seconds: number): string {
  if (!Number.isFinite(seconds)) return none;
  if (seconds < 59.95) return `${seconds.toFixed(1)}\u00a0s`;
  const whole = Math.round(seconds);
  const [hours, minutes] = [Math.floor(whole / 3600), Math.floor(whole / 60) % 60];
  if (hours > 0) return `${hours}\u00a0h ${String(minutes).padStart(2, '0')}\u00a0min`;
  return `${minutes}\u00a0min ${String(whole % 60).padStart(2, '0')}\u00a0s`;
}

export function countText(count: number, noun: string, nouns = `${noun}s`): string {
  return `${groupedText(count)} ${count === 1 ? noun : nouns}`;
}

/** Formats an integer with non-breaking spaces as thousands separators, such as 12 345. */
export function groupedText(count: number): string {
  return String(count).replace(/\B(?=(\d{3})+$)/g, '\u202f');
}

/** A time in UTC, such as 2026-11-24 19:30 UTC. `at`: milliseconds since 1970. */
export function dateText(at: number): string {
  return `${new Date(at).toISOString().slice(0, 16).replace('T', ' ')} UTC`;
}

/** The value of a metric, as a percentage or a score, depending on the metric's name. */
export function measuredText(metric: string, value: number): string {
  return metricRules.get(metric)?.shown === 'percent' ? percentText(value) : scoreText(value);
}

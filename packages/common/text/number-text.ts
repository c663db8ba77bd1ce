// Formats numbers consistently for the terminal and HTML pages. A non-finite value (null in JSON) becomes a dash.

export const none = '–';

/** A number with three significant digits and no trailing zeros: 0.003, 2.5e-5. */
export function shortText(value: number): string {
  if (!Number.isFinite(value)) return none;
  const short = Number(value.toPrecision(3));
  const size = Math.abs(short);
  return size !== 0 && (size < 1e-3 || size >= 1e6) ? short.toExponential() : String(short);
}

const byteUnits = ['B', 'kB', 'MB', 'GB', 'TB', 'PB'] as const;
/** Values that would round to 1000.0 are shown as 1.0 of the next unit. */
const nextUnitFrom = 999.95;

/** A number of bytes in units of powers of 1000: 999 B, 52.6 MB. */
export function bytesText(bytes: number): string {
  if (!Number.isFinite(bytes)) return none;
  let [scaled, unit] = [bytes, 0];
  while (scaled >= nextUnitFrom && unit < byteUnits.length - 1) {
    scaled /= 1000;
    unit += 1;
  }
  return `${unit === 0 ? bytes : scaled.toFixed(1)} ${byteUnits[unit]}`;
}

/** A duration as a clock shows it: `0:42`, `12:05`, `3:07:09`. */
export function durationText(seconds: number): string {
  if (!Number.isFinite(seconds)) return none;
  const whole = Math.max(0, Math.floor(seconds));
  const two = (part: number): string => String(part).padStart(2, '0');
  const [hours, minutes] = [Math.floor(whole / 3600), Math.floor(whole / 60) % 60];
  return hours > 0 ? `${hours}:${two(minutes)}:${two(whole % 60)}` : `${minutes}:${two(whole % 60)}`;
}

/** A time in a recording as a clock shows it, with tenths of a second: `1:02:03.4`. */
export function timeText(seconds: number): string {
  if (!Number.isFinite(seconds)) return none;
  const tenths = Math.max(0, Math.round(10 * seconds));
  return `${durationText(Math.floor(tenths / 10))}.${tenths % 10}`;
}

/** A duration as `12.3 s` below a minute, then as `4:05`. */
export function secondsText(seconds: number): string {
  if (!Number.isFinite(seconds)) return none;
  return seconds < 59.95 ? `${seconds.toFixed(1)} s` : durationText(seconds);
}

/** An estimated duration in at most seven characters below 1,000 hours: 14 ms, 3.2 s, 45 s, 12 min, 3.4 h. */
export function roughTimeText(seconds: number): string {
  if (!Number.isFinite(seconds)) return none;
  if (seconds < 0.9995) return `${Math.round(1000 * seconds)} ms`;
  const [value, unit] =
    seconds < 99.5 ? [seconds, 's'] : seconds < 5970 ? [seconds / 60, 'min'] : [seconds / 3600, 'h'];
  return `${value.toFixed(value < 9.95 ? 1 : 0)} ${unit}`;
}

export function plural(count: number, noun: string, nouns = `${noun}s`): string {
  return `${count} ${count === 1 ? noun : nouns}`;
}

/** A loss or score, in six characters at most where it is below a million: 0.4312, 12.346, 1234.5, 1.2e+7. */
export function metricValueText(value: number): string {
  if (!Number.isFinite(value)) return none;
  const size = Math.abs(value);
  if (size >= 99_999) return value.toExponential(1);
  return value.toFixed(size < 9.99995 ? 4 : size < 99.9995 ? 3 : size < 999.995 ? 2 : size < 9999.95 ? 1 : 0);
}

/** A ratio in percent: 87.5 %. */
export function shareText(ratio: number): string {
  return Number.isFinite(ratio) ? `${(ratio * 100).toFixed(1)} %` : none;
}

export function rateText(perSecond: number): string {
  if (!Number.isFinite(perSecond)) return none;
  return perSecond < 99.95 ? perSecond.toFixed(1) : Math.round(perSecond).toString();
}

/** Formats a count with thousands separators: 12,345,678. */
export function groupedText(count: number): string {
  return count.toLocaleString('en-US');
}

/** Formats a link speed, such as `2.5 Gbit/s`. */
export function linkSpeedText(bitsPerSecond: number): string {
  return bitsPerSecond < 1e9 ? `${bitsPerSecond / 1e6} Mbit/s` : `${bitsPerSecond / 1e9} Gbit/s`;
}

/** Like `plural`, with thousands separators. */
export function countText(count: number, noun: string, nouns = `${noun}s`): string {
  return `${groupedText(count)} ${count === 1 ? noun : nouns}`;
}

/** A time in UTC, such as 2026-11-24 19:30 UTC. `at`: milliseconds since 1970. */
export function dateText(at: number): string {
  return `${new Date(at).toISOString().slice(0, 16).replace('T', ' ')} UTC`;
}

/** A duration, such as 0.4 s, 25.9 s, 2 min 42 s or 3 h 07 min, without line breaks between a number and its unit. */
export function durationWithUnits(seconds: number): string {
  if (!Number.isFinite(seconds)) return none;
  if (seconds < 59.95) return `${seconds.toFixed(1)}\u00a0s`;
  const whole = Math.round(seconds);
  const [hours, minutes] = [Math.floor(whole / 3600), Math.floor(whole / 60) % 60];
  if (hours > 0) return `${hours}\u00a0h ${String(minutes).padStart(2, '0')}\u00a0min`;
  return `${minutes}\u00a0min ${String(whole % 60).padStart(2, '0')}\u00a0s`;
}

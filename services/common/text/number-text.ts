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

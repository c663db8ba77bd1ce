// Parses the times in clip tables and action annotations, and recognizes times that are not in seconds.

const decimal = String.raw`\d+(?:\.\d+)?`;
/** pandas writes a time difference with its days. */
const clockTime = /^(?:(\d+) days?,? )?(?:(\d+):(?=[0-5]\d:))?(\d+):([0-5]\d(?:\.\d+)?)$/;
const withUnits = new RegExp(
  `^(?:PT)?(?=\\d)(?:(${decimal}) ?h ?)?(?:(${decimal}) ?m(?:in)? ?)?(?:(${decimal}) ?s(?:ec|econds?)?)?(?:(${decimal}) ?ms)?$`,
  'i',
);

/**
 * Parses 62.5, 62,5, 1:02.5, 0:01:02,500, 1m2.5s or PT1M2.5S as seconds; NaN for anything else. A time with one colon
 * has minutes and seconds, because hours and minutes are too coarse for videos.
 */
export function secondsFrom(text: string): number {
  const trimmed = text.trim();
  if (trimmed === '') return Number.NaN;
  const number = Number(trimmed);
  if (!Number.isNaN(number)) return number;
  const plain = trimmed.replace(/^([\d:]+),(\d+ ?s?)$/, '$1.$2');
  const [isClock, days = 0, hours = 0, minutes, seconds] = clockTime.exec(plain) ?? [];
  if (isClock) return 3600 * (24 * Number(days) + Number(hours)) + 60 * Number(minutes) + Number(seconds);
  const [hasUnits, h = 0, min = 0, s = 0, ms = 0] = withUnits.exec(plain) ?? [];
  return hasUnits ? 3600 * Number(h) + 60 * Number(min) + Number(s) + Number(ms) / 1000 : Number(plain);
}

/** Returns the remedy for texts that `secondsFrom` does not accept. */
export function expectedTime(...texts: readonly string[]): string {
  const isTimecode = texts.some((text) => /^\d+:\d\d:\d\d[:;]\d+$/.test(text.trim()));
  const expected = 'expected seconds from the start of the file, such as 62.5 or 0:01:02.5';
  return isTimecode ? `${expected}, but this timecode ends in a frame number: divide it by the frame rate` : expected;
}

/** The remedy for columns whose names have another unit than seconds. */
export const unitRemedy = 'divide frame numbers by the frame rate, and milliseconds by 1000';

export interface ListedTimes {
  /** Seconds from the start of the video. */
  readonly start: number;
  readonly end: number;
  /** Whether the times are written with colons, and so cannot be frames or milliseconds. */
  readonly isClockTime?: boolean;
  /** File and line, for messages. */
  readonly location: string;
}

export interface TimedVideo {
  readonly id: string;
  /** The duration of the video file. */
  readonly seconds: number;
  readonly segments: readonly ListedTimes[];
}

/**
 * How far a segment may extend past the end: one second plus 0.1% of the duration, for players that round 29.97 fps to
 * 30.
 */
const [toleranceSeconds, toleranceFraction] = [1, 0.001];

/** Returns the latest end time that a segment may have in a video of this duration. */
export function lastSecond(seconds: number): number {
  return seconds + toleranceSeconds + toleranceFraction * seconds;
}

/** Highest frame rate of common videos. */
const fpsMax = 62;

export interface UnitProblem {
  /** Whether most segments lie entirely outside their videos, so that the dataset cannot be used. */
  readonly isFatal: boolean;
  /** The finding and its remedy. */
  readonly text: string;
  /** The unit that the times seem to have instead of seconds. */
  readonly unit: 'frames' | 'milliseconds' | 'minutes' | undefined;
}

/**
 * Returns null unless most segments start after the end of their videos, or are integers and end far beyond it. Fewer
 * such segments are reported individually.
 */
export function unitProblem(videos: readonly TimedVideo[]): UnitProblem | null {
  const all = videos.flatMap(({ id, seconds, segments }) => segments.map((times) => ({ ...times, id, seconds })));
  const unit = likelyUnit(all);
  const late = all.filter(({ start, seconds }) => start > lastSecond(seconds));
  const isFatal = 2 * late.length > all.length;
  const outside = isFatal ? late : all.filter(({ end, seconds }) => end > 2 * lastSecond(seconds));
  const [first] = outside;
  if (!first || 2 * outside.length <= all.length || !(isFatal || unit)) return null;
  const [verb, time] = isFatal ? ['start', first.start] : ['end', first.end];
  const example = `${first.location} ${verb}s at ${time}, but ${first.id} lasts ${Number(first.seconds.toFixed(2))} s`;
  const found = `${outside.length} of ${all.length} segments ${verb} after the end of their videos (${example})`;
  return { isFatal, unit, text: `${found}; ${remedies[unit ?? 'none']}` };
}

const remedies = {
  minutes:
    'a spreadsheet seems to have saved minutes and seconds (1:09) as hours and minutes (01:09:00); ' +
    'divide the times by 60, or enter them as 0:01:09',
  frames: 'expected seconds, but these look like frames: divide by the frame rate',
  milliseconds: 'expected seconds, but these look like milliseconds: divide by 1000',
  none: 'expected seconds from the start of each file',
} as const;

function likelyUnit(all: readonly (ListedTimes & { readonly seconds: number })[]): UnitProblem['unit'] {
  if (all.every((one) => one.isClockTime && one.start % 60 === 0 && one.end / 60 <= lastSecond(one.seconds)))
    return 'minutes';
  // A file that is as long as its segment was trimmed from a longer video, to which the times refer.
  const trimmed = all.filter(({ start, end, seconds }) => Math.abs(end - start - seconds) <= toleranceSeconds);
  const areIntegers = all.every((one) => !one.isClockTime && Number.isInteger(one.start) && Number.isInteger(one.end));
  if (!areIntegers || 2 * trimmed.length > all.length) return undefined;
  return all.every(({ end, seconds }) => end <= fpsMax * seconds) ? 'frames' : 'milliseconds';
}

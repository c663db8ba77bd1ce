// Temporal sampling: the times at which a clip's frames are taken from a video or its time range. Pure.

import type { TimeRange } from '@thaw/common/data/manifest.ts';
import { plural } from '@thaw/common/text/number-text.ts';
import type { Framing } from '../test-views.ts';

export const samplingNames = ['uniform', 'dense', 'center'] as const;

/** `frames` counts the frames of one segment. A video is divided into `segments` parts of equal duration. */
export type ClipSampling = { readonly frames: number } & (UniformSampling | DenseSampling | CenterSampling);

/** The frames are spread evenly over each part. */
interface UniformSampling {
  readonly sampling: 'uniform';
  readonly segments: number;
  readonly framesPerSecond?: undefined;
}

/** The frames come from the middle of each part, at a fixed rate, or at a higher one if the part is too short for it. */
interface DenseSampling {
  readonly sampling: 'dense';
  readonly segments: number;
  readonly framesPerSecond: number;
}

/** One clip from the middle, looped if the video is too short. Resolved settings have no `sampling` for it. */
export interface CenterSampling {
  readonly sampling?: undefined;
  readonly segments?: undefined;
  readonly framesPerSecond: number;
}

/** Evenly spaced frames. Frame k is the last one before `first + (k + 0.5) / framesPerSecond`. */
export interface FrameSpan {
  /** The start time, in seconds from the start of the video. */
  readonly first: number;
  readonly frames: number;
  readonly framesPerSecond: number;
  /** Set for center sampling, which prefers the frames from `first` on to an earlier one that is still displayed. */
  readonly isTrimmed?: true;
}

/** Seeking is cheaper than decoding through a longer gap between two frames. */
export const gapSecondsMax = 5;
/** The rate of a span with one frame. */
const singleFrameRate = 10;
/** Keeps the sample times of a shifted uniform clip inside the video, in units of their spacing. */
const phaseMargin = 0.05;
/** Added to sample times, so that a frame which starts exactly at one is chosen despite rounding. */
const roundingSeconds = 1e-4;

/** The number of frames in the model's input. */
export function totalFrames({ frames, segments = 1 }: Pick<ClipSampling, 'frames' | 'segments'>): number {
  return frames * segments;
}

/** Returns the spans of a clip in temporal order. `seconds` is the video's duration, which ends a range without `end`. */
export function spansOf(range: Partial<TimeRange>, seconds: number, clip: ClipSampling & Framing): FrameSpan[] {
  if (clip.sampling === undefined) return [centerSpan(range, seconds, clip)];
  const { start = 0, end = seconds } = range;
  const { frames, segments, framesPerSecond, moment = 0.5 } = clip;
  const part = Math.max(end - start, roundingSeconds) / segments;
  const covered = framesPerSecond === undefined ? part : Math.min(part, frames / framesPerSecond);
  const step = covered / frames;
  const phase = Math.min(Math.max(moment, phaseMargin), 1 - phaseMargin);
  const offset = covered < part ? moment * (part - covered) : (phase - 0.5) * step;
  return Array.from({ length: segments }, (_, segment): FrameSpan[] => {
    const first = start + segment * part + offset;
    if (step <= gapSecondsMax) return [{ first, frames, framesPerSecond: 1 / step }];
    return Array.from({ length: frames }, (_, k) => ({
      first: first + (k + 0.5) * step - 0.5 / singleFrameRate,
      frames: 1,
      framesPerSecond: singleFrameRate,
    }));
  }).flat();
}

function centerSpan(
  { start = 0, end }: Partial<TimeRange>,
  videoSeconds: number,
  { frames, framesPerSecond, moment }: CenterSampling & Framing & { readonly frames: number },
): FrameSpan {
  const [last, seconds] = [end ?? videoSeconds, frames / framesPerSecond];
  const first =
    moment === undefined
      ? Math.max(start, (start + last - seconds) / 2)
      : start + moment * Math.max(0, last - seconds - start);
  // Only an explicit time range may end before the clip does.
  const available = end === undefined ? frames : Math.ceil((end - first) * framesPerSecond);
  return { first, frames: Math.max(1, Math.min(frames, available)), framesPerSecond, isTrimmed: true };
}

/** The time from which the decoder counts a span's frames. */
export function originOf({ first, isTrimmed }: FrameSpan): number {
  return isTrimmed ? first : first + roundingSeconds;
}

/** The time of each frame of a span, in seconds. */
export function sampleTimes(span: FrameSpan): number[] {
  return Array.from({ length: span.frames }, (_, k) => originOf(span) + (k + 0.5) / span.framesPerSecond);
}

export function endOf({ first, frames, framesPerSecond }: FrameSpan): number {
  return first + frames / framesPerSecond;
}

/** Formats the sampling: "8 frames spread over the video" or "4 segments of 8 frames at 4 fps". */
export function samplingText({ frames, framesPerSecond, sampling, segments = 1 }: ClipSampling): string {
  const counted = segments > 1 ? `${segments} segments of ${plural(frames, 'frame')}` : plural(frames, 'frame');
  return sampling === 'uniform' ? `${counted} spread over the video` : `${counted} at ${framesPerSecond} fps`;
}

/** Explains the sampling in sentences from which a reader can reproduce it. */
export function samplingSentences({ frames, framesPerSecond, sampling, segments = 1 }: ClipSampling): string {
  if (sampling === undefined)
    return `A clip is ${frames} frames at ${framesPerSecond} fps from the middle of the video.`;
  const part = segments > 1 ? 'each part' : 'the video';
  const divided = segments > 1 ? `Divide the video into ${segments} parts of equal duration. ` : '';
  const seconds = framesPerSecond && Number((frames / framesPerSecond).toPrecision(4));
  const covered = sampling === 'uniform' ? part : `the middle ${seconds} s of ${part} (all of it if it is shorter)`;
  const taken = `Split ${covered} into ${frames} equal intervals, and take the frame displayed at the middle of each.`;
  return `${divided}${taken}${segments > 1 ? ' Concatenate all frames in temporal order.' : ''}`;
}

// Frame-accurate seeking: returns the same frames as decoding the file from the start. ffmpeg's seek does not guarantee
// that. In a file without an index it lands after the target, and the frames there may be gray. A filter therefore logs
// the first decoded timestamp, and decoding restarts earlier if that timestamp is too late. ffmpeg also reads ahead of
// the clip by an unpredictable amount, so a failure here says nothing about the clip; decode-packets.ts decides.

import type { Decoded, DecodingShell } from '../ffmpeg/decoding-shell.ts';
import {
  decodingLogOf,
  demuxerError,
  inputPlaceholder,
  logFirstTimestamp,
  loggedTimestamps,
  logOptions,
  originalTimestamps,
  skippedSlice,
  strictOptions,
} from '../ffmpeg/ffmpeg-cli.ts';
import type { Content } from '../modality.ts';
import type { FrameGeometry } from './clip-frames.ts';
import { pixelsOut, resizeFilters } from './frame-size.ts';
import { type FrameSpan, originOf } from './sampling.ts';
import { dropFrameOptions } from './unneeded-frames.ts';

export interface ClipSpan extends FrameSpan {
  /** Index of the video stream in the file. */
  readonly stream: number;
}

/**
 * Pre-roll times in seconds, tried in order until a seek lands early enough. The last resort is decoding from the
 * start.
 */
const prerollSeconds = [0, 3, 12];

/**
 * Maximum gap in seconds that the next frame may fill. Screen recordings hold a frame for longer, and the next frame
 * then shows different content.
 */
export const gapMax = 0.5;

export interface ClipRequest {
  readonly video: Content;
  readonly wanted: FrameGeometry;
  readonly span: ClipSpan;
}

/** Decodes the requested frames of the shell's video. Returns null if a run met an error or a change of resolution. */
export async function decodeFramesAt(shell: DecodingShell, clip: ClipRequest): Promise<Decoded | null> {
  for (const preroll of prerollSeconds) {
    const from = clip.span.first - preroll;
    if (from <= 0) break;
    const decoded = await decodeFramesFrom(shell, clip, from);
    if (failedSeek.test(decoded.stderr)) continue;
    if (!isFlawless(decoded)) return null;
    if (decoded.output.length > 0 && seekedEarlyEnough(clip.span, loggedTimestamps(decoded.stderr))) return decoded;
  }
  const decoded = await decodeFramesFrom(shell, clip, null);
  return isFlawless(decoded) ? decoded : null;
}

/**
 * A damaged reference frame fails a run only when it is output, which may be after the frames that depend on it. A
 * change of resolution resets the filters that count frames.
 */
const flaws = /\] (concealing \d+ DC|Reconfiguring filter graph|Changing video frame properties)/;

/** A seek to just after the start can fail. ffmpeg has then discarded the first keyframe, and may output gray frames. */
const failedSeek = /\] could not seek to position/;

/** Returns whether a run's frames can be trusted. */
export function isFlawless({ succeeded, stderr }: Decoded): boolean {
  const log = decodingLogOf(stderr);
  return (
    succeeded && !flaws.test(log) && !skippedSlice.test(log) && !demuxerError.test(stderr) && !failedSeek.test(stderr)
  );
}

/**
 * Returns whether decoding started early enough, given the timestamps of the first decoded and first requested frame.
 */
export function seekedEarlyEnough(
  { first }: ClipSpan,
  [firstDecoded = Number.POSITIVE_INFINITY]: readonly number[],
): boolean {
  return firstDecoded <= Number(first.toFixed(6));
}

/** Returns whether trimming has removed a frame that is still displayed at the span's start time. */
export function holdsEarlierFrame(
  { first, isTrimmed }: ClipSpan,
  [firstDecoded = 0, next = 0]: readonly number[],
): boolean {
  return isTrimmed === true && firstDecoded < first && next - first > gapMax;
}

/** Decodes the clip after seeking to `from` seconds, or from the first frame if `from` is null. */
async function decodeFramesFrom(shell: DecodingShell, clip: ClipRequest, from: number | null): Promise<Decoded> {
  const { wanted, span } = clip;
  const isFirstAttempt = from === span.first || span.first <= 0;
  const dropOptions = isFirstAttempt && span.stream === 0 ? await dropFrameOptions(clip.video, [span]) : [];
  const run = (input: readonly string[], trimChain: readonly string[]): Promise<Decoded> =>
    shell.run([
      ...[...logOptions, ...input, ...seekOptions(from)],
      ...['-map', `0:V:${span.stream}`, '-filter_threads', '1', '-vf', frameFilters(wanted, span, trimChain)],
      ...['-frames:v', String(span.frames), ...pixelsOut(wanted)],
    ]);
  const decoded = await run(dropOptions, trimFilters(span));
  // Without the trim, the fps filter uses the last frame before the start time.
  return holdsEarlierFrame(span, loggedTimestamps(decoded.stderr)) ? run([], []) : decoded;
}

/** Returns the options that open one of the run's videos and seek to `from`. */
export function seekOptions(from: number | null, video?: number): string[] {
  const seek = from === null ? [] : seekTo(from);
  return [...strictOptions, ...pixelLimit, ...seek, ...inputPlaceholder(video)];
}

export const pixelLimit = ['-max_pixels', '40000000'];

/** Returns the input options that start at the last keyframe before a time. */
export function seekTo(seconds: number): string[] {
  return [...originalTimestamps, '-noaccurate_seek', '-ss', seconds.toFixed(6)];
}

/** `id` identifies the span's logged timestamps among those of the run. */
export function trimFilters({ first, isTrimmed }: ClipSpan, id?: number): string[] {
  return isTrimmed ? [`trim=start=${first.toFixed(6)}`, logFirstTimestamp(id)] : [];
}

/**
 * Returns filters that sample frames by time, which supports any frame rate, including a variable one. The time base is
 * set to microseconds, because some files' time base is as coarse as a frame.
 */
export function frameFilters(wanted: FrameGeometry, span: ClipSpan, trimChain: readonly string[], id?: number): string {
  const shift = `setpts=PTS-(${originOf(span).toFixed(6)})/TB`;
  // Headers often overstate the duration a little, so the last frame is held for up to half a sampling interval.
  const ending = span.isTrimmed ? '' : ':eof_action=pass';
  const sample = [`fps=${span.framesPerSecond}:start_time=0${ending}`, `trim=end_frame=${span.frames}`];
  return ['settb=AVTB', logFirstTimestamp(id), ...trimChain, shift, ...sample, ...resizeFilters(wanted)].join(',');
}

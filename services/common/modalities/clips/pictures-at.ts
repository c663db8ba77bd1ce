// Frame-accurate seeking: returns the same frames as decoding the file from the start. ffmpeg's seek does not guarantee
// that. In a file without an index it lands after the target, and the frames there may be gray. A filter therefore logs
// the first decoded timestamp, and decoding restarts earlier if that timestamp is too late.

import type { Decoded, DecodingShell } from '../ffmpeg/decoding-shell.ts';
import { careful, opened, talkative, tellFirst, toldTimes } from '../ffmpeg/ffmpeg-words.ts';
import type { Content } from '../modality.ts';
import type { ClipFrames } from './clip-frames.ts';
import { scaled } from './frame-size.ts';
import { withoutUnneeded } from './unneeded-pictures.ts';

export interface ClipPlace {
  /** Index of the video stream in the file. */
  readonly film: number;
  /** Seconds from the start of the video. */
  readonly first: number;
  readonly frames: number;
}

/**
 * Pre-roll times in seconds, tried in order until a seek lands early enough. The last resort is decoding from the
 * start.
 */
const leads = [0, 3, 12];

/**
 * Maximum gap in seconds that the next frame may fill. Screen recordings hold a frame for longer, and the next frame
 * then shows different content.
 */
const gapMax = 0.5;

export interface PlacedClip {
  readonly video: Content;
  readonly wanted: ClipFrames;
  readonly place: ClipPlace;
}

/** Decodes the requested frames of the shell's video. The return value includes ffmpeg's log, also on failure. */
export async function picturesAt(shell: DecodingShell, clip: PlacedClip): Promise<Decoded> {
  for (const lead of leads) {
    const from = clip.place.first - lead;
    if (from <= 0) break;
    const decoded = await picturesFrom(shell, clip, from);
    const isWhole = decoded.endedWell && decoded.output.length > 0;
    if (isWhole && isReached(clip.place, toldTimes(decoded.said))) return decoded;
  }
  return picturesFrom(shell, clip, null);
}

/**
 * Returns whether decoding started early enough, given the timestamps of the first decoded and first requested frame.
 */
export function isReached({ first }: ClipPlace, [begins = Number.POSITIVE_INFINITY]: readonly number[]): boolean {
  return begins <= Number(first.toFixed(6));
}

/** Returns whether an earlier frame is still displayed at the clip's start time. */
export function standsStill({ first }: ClipPlace, [begins = 0, next = 0]: readonly number[]): boolean {
  return begins < first && next - first > gapMax;
}

/** Decodes the clip after seeking to `from` seconds, or from the first frame if `from` is null. */
async function picturesFrom(shell: DecodingShell, clip: PlacedClip, from: number | null): Promise<Decoded> {
  const { wanted, place } = clip;
  const leftOut = from === place.first ? await withoutUnneededOf(clip) : [];
  const run = (input: readonly string[], cut: readonly string[]): Promise<Decoded> =>
    shell.run([
      ...[...talkative, ...input, ...openedFrom(from)],
      ...['-map', `0:V:${place.film}`, '-filter_threads', '1', '-vf', framesFrom(wanted, place, cut)],
      ...['-frames:v', String(place.frames), ...pixelsOut],
    ]);
  const decoded = await run(leftOut, cutAt(place));
  // Without the trim, the fps filter uses the last frame before the start time.
  return standsStill(place, toldTimes(decoded.said)) ? run([], []) : decoded;
}

/** Returns the options that open one of the run's videos and seek to `from`. */
export function openedFrom(from: number | null, video?: number): string[] {
  const seek = from === null ? [] : ['-copyts', '-start_at_zero', '-noaccurate_seek', '-ss', from.toFixed(6)];
  return [...careful, '-max_pixels', '40000000', ...seek, ...opened(video)];
}

export async function withoutUnneededOf({ video, place: { film, first } }: PlacedClip): Promise<readonly string[]> {
  return film === 0 && first > 0 ? withoutUnneeded(video, first) : [];
}

export function cutAt({ first }: ClipPlace, video?: number): string[] {
  return [`trim=start=${first.toFixed(6)}`, tellFirst(video)];
}

/**
 * Returns filters that sample frames by time, which supports any frame rate, including a variable one. The time base is
 * set to microseconds, because some files' time base is as coarse as a frame.
 */
export function framesFrom(wanted: ClipFrames, { first }: ClipPlace, cut: readonly string[], video?: number): string {
  const fromFirst = ['settb=AVTB', tellFirst(video), ...cut, `setpts=PTS-${first.toFixed(6)}/TB`];
  return [...fromFirst, `fps=${wanted.framesPerSecond}:start_time=0`, ...scaled(wanted)].join(',');
}

export const pixelsOut = ['-f', 'rawvideo', '-pix_fmt', 'rgb24', 'pipe:1'];

/** Returns a stream's frame count and the timestamp of its last frame in seconds, without decoding. */
export async function lastPicture(
  shell: DecodingShell,
  film: number,
): Promise<Decoded & { readonly seconds: number; readonly pictures: number }> {
  const copied = ['-map', `0:V:${film}`, '-c', 'copy', '-f', 'null', '-progress', 'pipe:1', '-'];
  const decoded = await shell.run([...talkative, '-xerror', ...opened(), ...copied]);
  const told = (name: string): number =>
    Number([...decoded.output.toString().matchAll(new RegExp(`^${name}=(\\d+)$`, 'gm'))].at(-1)?.[1] ?? 0);
  return { ...decoded, seconds: told('out_time_us') / 1e6, pictures: told('frame') };
}

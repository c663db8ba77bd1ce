// Decodes clips from several small videos in one ffmpeg run, with the same settings as the first attempt at a single
// clip. Unusual cases fall back to single decoding: a clip with too few frames, a seek that misses the start time, and
// any clip batched with a corrupt video.

import type { DecodingShell } from '../ffmpeg/decoding-shell.ts';
import { filmsOf, talkative, toldTimes } from '../ffmpeg/ffmpeg-words.ts';
import { type HdrTransfer, hdrTransferIn } from './hdr-to-srgb.ts';
import {
  cutAt,
  framesFrom,
  isReached,
  openedFrom,
  type PlacedClip,
  pixelsOut,
  standsStill,
  withoutUnneededOf,
} from './pictures-at.ts';

/** The frames of a clip, as RGB bytes. */
export interface ClipPixels {
  readonly pixels: Buffer;
  /** The HDR transfer function; null for SDR video. */
  readonly transfer: HdrTransfer | null;
}

/** Wall-clock timeout for a batch. */
const togetherSeconds = 60;

/** Container formats with continuous timestamps, by ffmpeg name. */
const isSteady = /^\d+, (mov|matroska|avi),/;
/** BT.2020 video may be HDR even if the header declares no HDR transfer function. */
const isUnclear = /\bbt2020\b/;

/** Decodes a batch. A null entry must be decoded individually; an empty array means that all of them must. */
export async function clipsTogether(
  shell: DecodingShell,
  asked: readonly PlacedClip[],
): Promise<readonly (ClipPixels | null)[]> {
  const { height, width } = (asked[0] as PlacedClip).wanted;
  if (asked.some(({ wanted }) => wanted.height !== height || wanted.width !== width)) return [];
  await shell.take(...asked.map(({ video }) => video));
  const inputs = await Promise.all(
    asked.map(async (clip, i) => {
      const { first } = clip.place;
      return [...(await withoutUnneededOf(clip)), ...openedFrom(first > 0 ? first : null, i)];
    }),
  );
  const filters = ['-filter_complex_threads', '1', '-filter_complex', oneAfterTheOther(asked)];
  const options = [...talkative, ...inputs.flat(), ...filters, '-map', '[clips]', '-fps_mode', 'passthrough'];
  const { output, said, endedWell } = await shell.run([...options, ...pixelsOut], togetherSeconds);
  const ends = endsOf(asked.map(({ place }) => place.frames * height * width * 3));
  if (!endedWell || output.length !== ends.at(-1)) return [];
  const [, ...headers] = (said.split('[info] Stream mapping:')[0] as string).split(/^\[info\] Input #/m);
  return asked.map(({ place }, i) => {
    const [header = '', told] = [headers[i], toldTimes(said, i)];
    const [film = ''] = filmsOf(header);
    const transfer = hdrTransferIn(film);
    const isFound = place.first > 0 ? isReached(place, told) : isSteady.test(header);
    if (!isFound || standsStill(place, told) || (transfer === null && isUnclear.test(film))) return null;
    const pixels = output.subarray(ends[i - 1] ?? 0, ends[i]);
    return isMissing(pixels.subarray(-3 * height * width)) ? null : { pixels, transfer };
  });
}

/** Marker color for missing frames. Padding with it keeps every clip at a known offset in the output. */
const noColour = '0x010203';

function oneAfterTheOther(clips: readonly PlacedClip[]): string {
  const chains = clips.map(({ wanted, place }, i) => {
    const frames = framesFrom(wanted, place, cutAt(place, i), i);
    const filledUp = `tpad=stop=${place.frames}:color=${noColour},trim=end_frame=${place.frames}`;
    return `[${i}:V:${place.film}]${frames},${filledUp},setsar=1[clip${i}]`;
  });
  return `${chains.join(';')};${clips.map((_, i) => `[clip${i}]`).join('')}concat=n=${clips.length}[clips]`;
}

/** Returns whether every pixel of a frame has the marker color. */
function isMissing(frame: Buffer): boolean {
  return frame.every((byte, i) => byte === 1 + (i % 3));
}

/** Returns the end offsets of consecutive parts (a cumulative sum). */
function endsOf(lengths: readonly number[]): number[] {
  let end = 0;
  return lengths.map((length) => {
    end += length;
    return end;
  });
}

// Decodes clips from several small videos in one ffmpeg run, with the same settings as the first attempt at a single
// clip. Unusual cases fall back to single decoding: a clip with too few frames, a seek that misses the start time, and
// any clip batched with a corrupt video.

import type { DecodingShell } from '../ffmpeg/decoding-shell.ts';
import { loggedTimestamps, logOptions, videoStreamsOf } from '../ffmpeg/ffmpeg-cli.ts';
import { type HdrTransfer, hdrTransferIn } from './hdr-to-srgb.ts';
import {
  type ClipRequest,
  frameFilters,
  holdsEarlierFrame,
  pixelsOut,
  seekedEarlyEnough,
  seekOptions,
  skipFrameOptionsOf,
  trimFilters,
} from './seek.ts';

/** The frames of a clip, as RGB bytes. */
export interface ClipPixels {
  readonly pixels: Buffer;
  /** The HDR transfer function; null for SDR video. */
  readonly transfer: HdrTransfer | null;
}

/** Wall-clock timeout for a batch. */
const batchTimeoutSeconds = 60;

/** Container formats with continuous timestamps, by ffmpeg name. */
const continuousFormats = /^\d+, (mov|matroska|avi),/;
/** BT.2020 video may be HDR even if the header declares no HDR transfer function. */
const possiblyHdr = /\bbt2020\b/;

/** Decodes a batch. A null entry must be decoded individually; an empty array means that all of them must. */
export async function decodeClipBatch(
  shell: DecodingShell,
  requests: readonly ClipRequest[],
): Promise<readonly (ClipPixels | null)[]> {
  const { height, width } = (requests[0] as ClipRequest).wanted;
  if (requests.some(({ wanted }) => wanted.height !== height || wanted.width !== width)) return [];
  await shell.setInputs(...requests.map(({ video }) => video));
  const inputs = await Promise.all(
    requests.map(async (clip, i) => {
      const { first } = clip.span;
      return [...(await skipFrameOptionsOf(clip)), ...seekOptions(first > 0 ? first : null, i)];
    }),
  );
  const filters = ['-filter_complex_threads', '1', '-filter_complex', concatFilter(requests)];
  const options = [...logOptions, ...inputs.flat(), ...filters, '-map', '[clips]', '-fps_mode', 'passthrough'];
  const { output, stderr, succeeded } = await shell.run([...options, ...pixelsOut], batchTimeoutSeconds);
  const ends = endsOf(requests.map(({ span }) => span.frames * height * width * 3));
  if (!succeeded || output.length !== ends.at(-1)) return [];
  const [, ...headers] = (stderr.split('[info] Stream mapping:')[0] as string).split(/^\[info\] Input #/m);
  return requests.map(({ span }, i) => {
    const [header = '', timestamps] = [headers[i], loggedTimestamps(stderr, i)];
    const [stream = ''] = videoStreamsOf(header);
    const transfer = hdrTransferIn(stream);
    const startsCorrectly = span.first > 0 ? seekedEarlyEnough(span, timestamps) : continuousFormats.test(header);
    if (!startsCorrectly || holdsEarlierFrame(span, timestamps) || (transfer === null && possiblyHdr.test(stream)))
      return null;
    const pixels = output.subarray(ends[i - 1] ?? 0, ends[i]);
    return isMissing(pixels.subarray(-3 * height * width)) ? null : { pixels, transfer };
  });
}

/** Marker color for missing frames. Padding with it keeps every clip at a known offset in the output. */
const missingFrameColor = '0x010203';

function concatFilter(clips: readonly ClipRequest[]): string {
  const chains = clips.map(({ wanted, span }, i) => {
    const frames = frameFilters(wanted, span, trimFilters(span, i), i);
    const padFilters = `tpad=stop=${span.frames}:color=${missingFrameColor},trim=end_frame=${span.frames}`;
    return `[${i}:V:${span.stream}]${frames},${padFilters},setsar=1[clip${i}]`;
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

// Selects a clip's time range and decodes it to bytes. Decoding is deterministic across machines, and corrupt frames
// are an error.

import type { FileSeconds } from '@thaw/common/data/duration-cache.ts';
import { isFrameFolder } from '@thaw/common/data/frames/frame-folder.ts';
import type { TimeRange } from '@thaw/common/data/manifest.ts';
import { ffmpegVersion } from '@thaw/common/environment/ffmpeg-program.ts';
import { BadSample, TooFewFrames, TooLong } from '@thaw/common/errors/bad-sample.ts';
import { knownFile, sniffedBytes } from '@thaw/common/text/known-files.ts';
import type { DecodingShell } from '../ffmpeg/decoding-shell.ts';
import { videoStreamsOf } from '../ffmpeg/ffmpeg-cli.ts';
import type { Content } from '../modality.ts';
import { withReader } from '../read-content.ts';
import { type ClipDecoding, clipDecoding } from './clip-decoding.ts';
import type { ClipFrames } from './clip-frames.ts';
import type { ClipPixels, VideoSize } from './decode-batch.ts';
import { decodePackets, type SpanFrames } from './decode-packets.ts';
import { frameBytesOf } from './frame-size.ts';
import { hdrToSrgb, hdrTransferOf } from './hdr-to-srgb.ts';
import { sampleTimes, spansOf, totalFrames } from './sampling.ts';
import { type ClipSpan, decodeFramesAt } from './seek.ts';
import { decodedSeconds, requireWhole, scannedSeconds } from './video-duration.ts';

/** The decoder version. Together with the options in this folder, it determines the decoded frames. */
export const clipDecoder = `ffmpeg ${ffmpegVersion}`;

/** Center sampling rejects a clip with less than this fraction of its frames, and loops any other short clip. */
const frameFractionMin = 0.5;

/** A time range of a file, with the file's duration if known. */
export interface ClipTimeRange extends Partial<TimeRange> {
  /** The file's duration; absent if the header has not been read. */
  readonly fileSeconds?: FileSeconds | undefined;
  /** A longer video or range throws TooLong. A folder of frames has no duration, and never does. */
  readonly secondsMax?: number | undefined;
}

/**
 * Decodes a video, or a time range of it, to [segments x frames, height, width, 3] RGB bytes. Throws BadSample, or SetupMissing
 * without ffmpeg.
 */
export async function decodeClip(...args: Parameters<typeof decodeFrames>): Promise<Uint8Array> {
  return (await decodeFrames(...args)).pixels;
}

/** Like decodeClip(), for either pixel format. YUV frames are not tone-mapped, so they keep their transfer function. */
export async function decodeFrames(
  content: Content,
  timeRange: ClipTimeRange,
  wanted: ClipFrames,
  decoding: ClipDecoding = clipDecoding,
): Promise<ClipPixels> {
  const { video, bytes, isStream, isTiny } = await decoding.open(content);
  if (bytes === 0) throw new BadSample('the file is empty');
  try {
    const fileSeconds = await fileSecondsFor(video, { timeRange, wanted, decoding });
    const { start = 0, end = fileSeconds, secondsMax = Number.POSITIVE_INFINITY } = timeRange;
    if (typeof end === 'number' && end - start > secondsMax && !isFrameFolder(content)) throw new TooLong(end);
    const canSeek = !wanted.concealsDamage && (!isStream || (await decoding.timelines.isSeekable(video)));
    const clip = { video, timeRange: { ...timeRange, fileSeconds }, wanted, decoding, canSeek };
    const size = isTiny && hasFewBytes(wanted) ? 'tiny' : isSmall(bytes, fileSeconds) ? 'small' : 'large';
    const batched = canSeek ? await decodeBatched(clip, size) : null;
    return batched ?? (await decoding.shells.use((shell) => decodeSingle(shell, clip)));
  } catch (thrown) {
    throw thrown instanceof BadSample ? ((await wrongFileTypeError(video)) ?? thrown) : thrown;
  }
}

interface Lookup {
  readonly timeRange: ClipTimeRange;
  readonly wanted: ClipFrames;
  readonly decoding: ClipDecoding;
}

interface Clip extends Lookup {
  readonly video: Content;
  /** Whether the fast paths apply, which find frames by the file's own timestamps and accept no damage. */
  readonly canSeek: boolean;
}

/** Center sampling uses the file's duration, which includes the audio. */
async function fileSecondsFor(
  video: Content,
  { timeRange, wanted, decoding }: Lookup,
): Promise<FileSeconds | undefined> {
  if (timeRange.end !== undefined) return timeRange.fileSeconds;
  return wanted.sampling ? decoding.videoSeconds(video) : (timeRange.fileSeconds ?? decoding.fileSeconds(video));
}

/** Returns null if the clip must be decoded on its own. */
async function decodeBatched(
  { video, timeRange, wanted, decoding }: Clip,
  size: VideoSize,
): Promise<ClipPixels | null> {
  const last = timeRange.end ?? timeRange.fileSeconds;
  if (typeof last !== 'number') return null;
  const found = await Promise.all(
    spansOf(timeRange, last, wanted).map((span) =>
      decoding.clips.submit({ video, wanted, span: { ...span, stream: 0 }, size }),
    ),
  );
  if (!found.every((one) => one !== null)) return null;
  const clip = await catchTooFewFrames(async () => joined(found, wanted));
  return clip instanceof TooFewFrames ? null : clip;
}

/** Identifies a file that is not a video, such as a web page saved instead of it. Returns null for an unknown type. */
async function wrongFileTypeError(video: Content): Promise<BadSample | null> {
  const found = await withReader(video, async (read) => knownFile(await read(0, sniffedBytes)));
  if (found === null || found.what === 'a video') return null;
  return new BadSample(`found ${found.what}; ${found.remedy ?? 'expected a video'}`);
}

/** Limits on file size or bytes per second for a video that shares a run with others. */
const smallBytes = 2 * 2 ** 20;
const smallBytesPerSecond = 2 ** 18;

function isSmall(bytes: number, seconds: FileSeconds | undefined): boolean {
  return bytes <= smallBytes || (typeof seconds === 'number' && bytes <= seconds * smallBytesPerSecond);
}

/** A run holds all its frames in memory, so a tiny video that is enlarged a lot counts as a small one. */
const tinyClipBytesMax = 2 ** 19;

function hasFewBytes(wanted: ClipFrames): boolean {
  return totalFrames(wanted) * frameBytesOf(wanted) <= tinyClipBytesMax;
}

async function decodeSingle(shell: DecodingShell, clip: Clip): Promise<ClipPixels> {
  await shell.setInputs(clip.video);
  const found = await catchTooFewFrames(() => clipOf(shell, clip, 0));
  if (!(found instanceof TooFewFrames)) return found;
  // The first video stream may be a still image, followed by the actual video.
  const { header } = await clip.decoding.timelines.of(clip.video, 0, shell);
  for (let stream = 1; stream < Math.min(header.videoStreams, videoStreamsMax); stream++) {
    const other = await catchTooFewFrames(() => clipOf(shell, clip, stream));
    if (!(other instanceof TooFewFrames)) return other;
  }
  throw found;
}

/** Maximum number of video streams tried per file. */
const videoStreamsMax = 4;

async function catchTooFewFrames<T>(decode: () => Promise<T>): Promise<T | TooFewFrames> {
  try {
    return await decode();
  } catch (thrown) {
    if (thrown instanceof TooFewFrames) return thrown;
    throw thrown;
  }
}

/** Decodes the clip from the video stream with the given index. */
async function clipOf(shell: DecodingShell, clip: Clip, stream: number): Promise<ClipPixels> {
  const { video, timeRange, wanted, decoding, canSeek } = clip;
  const { start = 0, end, fileSeconds } = timeRange;
  const scan = () => decoding.timelines.of(video, stream, shell);
  const clipIn = async (range: Partial<TimeRange>, seconds: number): Promise<ClipPixels> => {
    const parts: ClipPixels[] = [];
    for (const frameSpan of spansOf(range, seconds, wanted)) {
      const request = { video, wanted, span: { ...frameSpan, stream }, concealsDamage: wanted.concealsDamage };
      const sought = canSeek ? await decodeFramesAt(shell, request) : null;
      const frames = sought ?? (await decodePackets(shell, { ...request, timeline: await scan() }));
      parts.push(pixelsOf(frames, wanted, request.span));
    }
    return joined(parts, wanted);
  };
  if (end !== undefined && !wanted.sampling) return clipIn(timeRange, end);
  const seconds = end ?? (typeof fileSeconds === 'number' ? fileSeconds : scannedSeconds(await scan()));
  const found = seconds === 'unreadable' ? null : await catchTooFewFrames(() => clipIn(timeRange, seconds));
  if (found && !(found instanceof TooFewFrames)) return found;
  // The audio or a time range may outlast the video.
  const timeline = await scan();
  requireWhole(timeline);
  if (timeline.packets.length < 2) throw new TooFewFrames('the video has a single frame');
  const last = decodedSeconds(timeline);
  if (wanted.sampling && last <= start) throw noFrameAt(start);
  const earlyEnd = Math.min(last, end ?? last);
  return { ...(await clipIn({ start }, earlyEnd)), earlyEnd };
}

function noFrameAt(second: number): TooFewFrames {
  return new TooFewFrames(`the video has no frame at ${Number(second.toFixed(2))} s`);
}

/** Checks the decoder's output for a span. Throws BadSample. */
function pixelsOf({ output, stderr }: SpanFrames, wanted: ClipFrames, span: ClipSpan): ClipPixels {
  const second = Math.max(0, span.first);
  if (output.length === 0) throw noFrameAt(second);
  const frames = output.length / frameBytesOf(wanted);
  if (!span.isTrimmed && frames < span.frames) throw noFrameAt(sampleTimes(span)[Math.floor(frames)] as number);
  return { pixels: output, transfer: hdrTransferOf(stderr), stream: videoStreamsOf(stderr)[span.stream] ?? '' };
}

/** Builds a clip from the frames of its spans. Throws BadSample. */
function joined(parts: readonly ClipPixels[], wanted: ClipFrames): ClipPixels {
  const concat = (): Buffer => Buffer.concat(parts.map(({ pixels }) => pixels));
  const first = parts[0] as ClipPixels;
  if (wanted.yuv) return { ...first, pixels: concat() };
  for (const { pixels, transfer } of parts) if (transfer !== null) hdrToSrgb(pixels, transfer);
  return { ...first, pixels: wanted.sampling ? concat() : loopToLength(concat(), wanted), transfer: null };
}

/** Loops a short clip to the requested length. Throws BadSample if it has too few frames. */
function loopToLength(found: Buffer, { frames, height, width, framesPerSecond }: ClipFrames): Buffer {
  const frameBytes = height * width * 3;
  const available = Math.floor(found.length / frameBytes);
  if (available === frames) return found;
  if (available < frameFractionMin * frames) {
    throw new TooFewFrames(`the video is too short: ${available} of ${frames} frames at ${framesPerSecond} fps`);
  }
  const clip = Buffer.alloc(frames * frameBytes);
  for (let at = 0; at < clip.length; at += available * frameBytes) {
    clip.set(found.subarray(0, Math.min(available * frameBytes, clip.length - at)), at);
  }
  return clip;
}

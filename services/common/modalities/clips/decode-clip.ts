// Selects a clip's time range and decodes it to bytes. Decoding is deterministic across machines, and corrupt frames
// are an error.

import type { FileSeconds } from '../../data/duration-cache.ts';
import { isFrameFolder } from '../../data/frames/frame-folder.ts';
import type { TimeRange } from '../../data/manifest.ts';
import { readSampleFile } from '../../data/sample-file.ts';
import { ffmpegVersion } from '../../environment/ffmpeg-program.ts';
import { BadSample } from '../../errors/bad-sample.ts';
import { knownFile, sniffedBytes } from '../../text/known-files.ts';
import type { Decoded, DecodingShell } from '../ffmpeg/decoding-shell.ts';
import { explainFailure, firstErrorOf, videoStreamsOf } from '../ffmpeg/ffmpeg-cli.ts';
import type { Content } from '../modality.ts';
import { lengthOf, withReader } from '../read-content.ts';
import { type ClipDecoding, clipDecoding, probeVideo } from './clip-decoding.ts';
import type { ClipFrames } from './clip-frames.ts';
import type { ClipPixels } from './decode-batch.ts';
import { hdrToSrgb, hdrTransferOf } from './hdr-to-srgb.ts';
import { type ClipSpan, decodeFramesAt, lastFrame } from './seek.ts';

/** The decoder version. Together with the options in this folder, it determines the decoded frames. */
export const clipDecoder = `ffmpeg ${ffmpegVersion}`;

/** Minimum fraction of the requested frames. A clip with fewer is rejected; any other short clip is looped. */
const frameFractionMin = 0.5;

/** Thrown if the requested range has too few frames. Another range or stream of the file may have enough. */
class TooFewFrames extends BadSample {}

/** A time range of a file, with the file's duration if known. */
export interface ClipTimeRange extends Partial<TimeRange> {
  /** The file's duration; absent if the header has not been read. */
  readonly fileSeconds?: FileSeconds | undefined;
}

/**
 * Decodes a video, or a time range of it, to [frames, height, width, 3] RGB bytes. Throws BadSample, or SetupMissing
 * without ffmpeg.
 */
export async function decodeClip(
  content: Content,
  timeRange: ClipTimeRange,
  wanted: ClipFrames,
  decoding: ClipDecoding = clipDecoding,
): Promise<Uint8Array> {
  const video = isFrameFolder(content)
    ? await readSampleFile({ file: content, bytes: undefined, content: undefined })
    : content;
  const bytes = await lengthOf(video);
  if (bytes === 0) throw new BadSample('the file is empty');
  const { end } = timeRange;
  const fileSeconds =
    timeRange.fileSeconds ?? (end === undefined ? await decoding.headers.submit(video) : null) ?? undefined;
  const last = end ?? fileSeconds;
  if (typeof last === 'number' && isSmall(bytes, fileSeconds)) {
    const span = framesToDecode(timeRange, last, { ...wanted, stream: 0 });
    const found = await decoding.clips.submit({ video, wanted, span });
    const clip = found && (await catchTooFewFrames(async () => clipOfPixels(found, wanted)));
    if (clip !== null && !(clip instanceof TooFewFrames)) return clip;
  }
  return decoding.shells
    .use((shell) => decodeSingle(shell, video, { ...timeRange, fileSeconds }, wanted))
    .catch(async (thrown: unknown) => {
      throw thrown instanceof BadSample ? ((await wrongFileTypeError(video)) ?? thrown) : thrown;
    });
}

/** Identifies a file that is not a video, such as a web page saved instead of it. Returns null for an unknown type. */
async function wrongFileTypeError(video: Content): Promise<BadSample | null> {
  const found = await withReader(video, async (read) => knownFile(await read(0, sniffedBytes)));
  if (found === null || found.what === 'a video') return null;
  return new BadSample(`found ${found.what}; ${found.remedy ?? 'expected a video'}`);
}

/** Limits on file size or bytes per second for batched decoding, whose videos are all in memory at once. */
const smallBytes = 2 * 2 ** 20;
const smallBytesPerSecond = 2 ** 18;

function isSmall(bytes: number, seconds: FileSeconds | undefined): boolean {
  return bytes <= smallBytes || (typeof seconds === 'number' && bytes <= seconds * smallBytesPerSecond);
}

async function decodeSingle(
  shell: DecodingShell,
  video: Content,
  timeRange: ClipTimeRange,
  wanted: ClipFrames,
): Promise<Uint8Array> {
  await shell.setInputs(video);
  const found = await catchTooFewFrames(() => clipOf(shell, video, timeRange, { ...wanted, stream: 0 }));
  if (!(found instanceof TooFewFrames)) return found;
  // The first video stream may be a still image, followed by the actual video.
  const { stderr } = await probeVideo(shell);
  for (let stream = 1; stream < Math.min(videoStreamsOf(stderr).length, videoStreamsMax); stream++) {
    const other = await catchTooFewFrames(() => clipOf(shell, video, timeRange, { ...wanted, stream }));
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

interface StreamFrames extends ClipFrames {
  /** Index of the video stream in the file. */
  readonly stream: number;
}

async function clipOf(
  shell: DecodingShell,
  video: Content,
  timeRange: ClipTimeRange,
  wanted: StreamFrames,
): Promise<Uint8Array> {
  const { end, fileSeconds } = timeRange;
  const clipUntil = async (last: number): Promise<Uint8Array> => {
    const span = framesToDecode(timeRange, last, wanted);
    return clipFrom(await decodeFramesAt(shell, { video, wanted, span }), wanted, span);
  };
  if (end !== undefined) return clipUntil(end);
  const isKnown = fileSeconds !== undefined && fileSeconds !== 'unreadable';
  const seconds = isKnown ? fileSeconds : ((await probeVideo(shell)).seconds ?? 'unsaid');
  const found = seconds === 'unsaid' ? null : await catchTooFewFrames(() => clipUntil(seconds));
  if (found !== null && !(found instanceof TooFewFrames)) return found;
  // The audio may outlast the video, and an interrupted recording has no duration in its header.
  const last = await lastFrame(shell, wanted.stream);
  if (seconds !== 'unsaid' && !last.succeeded)
    throw new BadSample(`the file is truncated: copy it again (${firstErrorOf(last.stderr)})`);
  if (last.frames < 2) throw new TooFewFrames('the video has a single frame');
  return clipUntil(last.seconds);
}

/** Locates a clip in its video stream. `last` is the end of the time range, or of the file, in seconds. */
function framesToDecode({ start = 0, end }: ClipTimeRange, last: number, wanted: StreamFrames): ClipSpan {
  const first = firstSecond({ start, end: last }, wanted);
  // Only an explicit time range may end before the clip does.
  const available = end === undefined ? wanted.frames : Math.ceil((end - first) * wanted.framesPerSecond);
  return { stream: wanted.stream, first, frames: Math.max(1, Math.min(wanted.frames, available)) };
}

/** Returns the clip's start time in seconds. The clip is centered in the time range unless `moment` offsets it. */
function firstSecond({ start, end }: Required<TimeRange>, { frames, framesPerSecond, moment }: ClipFrames): number {
  const seconds = frames / framesPerSecond;
  if (moment === undefined) return Math.max(start, (start + end - seconds) / 2);
  return start + moment * Math.max(0, end - seconds - start);
}

/** Builds a clip from the decoder's output. Throws BadSample. */
function clipFrom({ output, succeeded, stderr }: Decoded, wanted: ClipFrames, { first }: ClipSpan): Uint8Array {
  if (!succeeded) throw new BadSample(explainFailure(stderr, first) || 'the decoder exited without an error message');
  if (output.length === 0) throw new TooFewFrames(`the video has no frame at ${Number(first.toFixed(2))} s`);
  return clipOfPixels({ pixels: output, transfer: hdrTransferOf(stderr) }, wanted);
}

function clipOfPixels({ pixels, transfer }: ClipPixels, wanted: ClipFrames): Uint8Array {
  if (transfer !== null) hdrToSrgb(pixels, transfer);
  return loopToLength(pixels, wanted);
}

/** Loops a short clip to the requested length. Throws BadSample if it has too few frames. */
function loopToLength(found: Buffer, { frames, height, width, framesPerSecond }: ClipFrames): Uint8Array {
  const frameBytes = height * width * 3;
  const available = Math.floor(found.length / frameBytes);
  if (available === frames) return found;
  if (available < frameFractionMin * frames) {
    throw new TooFewFrames(`the video is too short: ${available} of ${frames} frames at ${framesPerSecond} fps`);
  }
  const clip = new Uint8Array(frames * frameBytes);
  for (let at = 0; at < clip.length; at += available * frameBytes) {
    clip.set(found.subarray(0, Math.min(available * frameBytes, clip.length - at)), at);
  }
  return clip;
}

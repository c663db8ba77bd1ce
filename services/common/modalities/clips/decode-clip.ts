// Selects a clip's time range and decodes it to bytes. Decoding is deterministic across machines, and corrupt frames
// are an error.

import type { FileSeconds } from '../../data/duration-cache.ts';
import type { TimeRange } from '../../data/manifest.ts';
import { ffmpegVersion } from '../../environment/ffmpeg-program.ts';
import { BadSample } from '../../errors/bad-sample.ts';
import { knownFile, sniffedBytes } from '../../text/known-files.ts';
import type { Decoded, DecodingShell } from '../ffmpeg/decoding-shell.ts';
import { explainFailure, firstErrorOf, videoStreamsOf } from '../ffmpeg/ffmpeg-cli.ts';
import type { Content } from '../modality.ts';
import { withReader } from '../read-content.ts';
import { type ClipDecoding, clipDecoding, probeVideo } from './clip-decoding.ts';
import type { ClipFrames } from './clip-frames.ts';
import type { ClipPixels } from './decode-batch.ts';
import { hdrToSrgb, hdrTransferOf } from './hdr-to-srgb.ts';
import { type ClipSampling, sampleTimes, spansOf } from './sampling.ts';
import { type ClipSpan, decodeFramesAt, lastFrame } from './seek.ts';

/** The decoder version. Together with the options in this folder, it determines the decoded frames. */
export const clipDecoder = `ffmpeg ${ffmpegVersion}`;

/** Center sampling rejects a clip with less than this fraction of its frames, and loops any other short clip. */
const frameFractionMin = 0.5;

/** Thrown if the requested range has too few frames. Another range or stream of the file may have enough. */
class TooFewFrames extends BadSample {}

/** A time range of a file, with the file's duration if known. */
export interface ClipTimeRange extends Partial<TimeRange> {
  /** The file's duration; absent if the header has not been read. */
  readonly fileSeconds?: FileSeconds | undefined;
}

/**
 * Decodes a video, or a time range of it, to [segments x frames, height, width, 3] RGB bytes. Throws BadSample, or SetupMissing
 * without ffmpeg.
 */
export async function decodeClip(
  content: Content,
  timeRange: ClipTimeRange,
  wanted: ClipFrames,
  decoding: ClipDecoding = clipDecoding,
): Promise<Uint8Array> {
  const { video, bytes } = await decoding.open(content);
  if (bytes === 0) throw new BadSample('the file is empty');
  const fileSeconds = await fileSecondsFor(video, { timeRange, wanted, decoding });
  const last = timeRange.end ?? fileSeconds;
  if (typeof last === 'number') {
    const isLarge = !isSmall(bytes, fileSeconds);
    const found = await Promise.all(
      spansOf(timeRange, last, wanted).map((span) =>
        decoding.clips.submit({ video, wanted, span: { ...span, stream: 0 }, isLarge }),
      ),
    );
    const clip = found.every((one) => one !== null) && (await catchTooFewFrames(async () => joined(found, wanted)));
    if (clip instanceof Uint8Array) return clip;
  }
  return decoding.shells
    .use((shell) => decodeSingle(shell, video, { ...timeRange, fileSeconds }, wanted))
    .catch(async (thrown: unknown) => {
      throw thrown instanceof BadSample ? ((await wrongFileTypeError(video)) ?? thrown) : thrown;
    });
}

interface Lookup {
  readonly timeRange: ClipTimeRange;
  readonly wanted: ClipSampling;
  readonly decoding: ClipDecoding;
}

/** Center sampling uses the header's rounded duration, which includes the audio. */
async function fileSecondsFor(
  video: Content,
  { timeRange, wanted, decoding }: Lookup,
): Promise<FileSeconds | undefined> {
  if (timeRange.end !== undefined) return timeRange.fileSeconds;
  if (wanted.sampling) return (await decoding.videoSeconds(video)) ?? undefined;
  return timeRange.fileSeconds ?? (await decoding.headers.submit(video)) ?? undefined;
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

/** `stream` is the index of the video stream in the file. */
type StreamFrames = ClipFrames & { readonly stream: number };

async function clipOf(
  shell: DecodingShell,
  video: Content,
  timeRange: ClipTimeRange,
  wanted: StreamFrames,
): Promise<Uint8Array> {
  const { start = 0, end, fileSeconds } = timeRange;
  const clipIn = async (range: Partial<TimeRange>, seconds: number): Promise<Uint8Array> => {
    const parts: ClipPixels[] = [];
    for (const frameSpan of spansOf(range, seconds, wanted)) {
      const span = { ...frameSpan, stream: wanted.stream };
      parts.push(pixelsOf(await decodeFramesAt(shell, { video, wanted, span }), wanted, span));
    }
    return joined(parts, wanted);
  };
  if (end !== undefined && !wanted.sampling) return clipIn(timeRange, end);
  const isKnown = fileSeconds !== undefined && fileSeconds !== 'unreadable';
  const seconds = end ?? (isKnown ? fileSeconds : ((await probeVideo(shell)).seconds ?? 'unsaid'));
  const found = seconds === 'unsaid' ? null : await catchTooFewFrames(() => clipIn(timeRange, seconds));
  if (found instanceof Uint8Array) return found;
  // The audio or a time range may outlast the video, and an interrupted recording has no duration in its header.
  const last = await lastFrame(shell, wanted.stream);
  if (seconds !== 'unsaid' && !last.succeeded)
    throw new BadSample(`the file is truncated: copy it again (${firstErrorOf(last.stderr)})`);
  if (last.frames < 2) throw new TooFewFrames('the video has a single frame');
  if (wanted.sampling && last.seconds <= start) throw noFrameAt(start);
  return clipIn({ start }, Math.min(last.seconds, end ?? last.seconds));
}

function noFrameAt(second: number): TooFewFrames {
  return new TooFewFrames(`the video has no frame at ${Number(second.toFixed(2))} s`);
}

/** Checks the decoder's output for a span. Throws BadSample. */
function pixelsOf({ output, succeeded, stderr }: Decoded, { height, width }: ClipFrames, span: ClipSpan): ClipPixels {
  const second = Math.max(0, span.first);
  if (!succeeded) throw new BadSample(explainFailure(stderr, second) || 'the decoder exited without an error message');
  if (output.length === 0) throw noFrameAt(second);
  const frames = output.length / (height * width * 3);
  if (!span.isTrimmed && frames < span.frames) throw noFrameAt(sampleTimes(span)[Math.floor(frames)] as number);
  return { pixels: output, transfer: hdrTransferOf(stderr) };
}

/** Builds a clip from the frames of its spans. Throws BadSample. */
function joined(parts: readonly ClipPixels[], wanted: ClipFrames): Uint8Array {
  for (const { pixels, transfer } of parts) if (transfer !== null) hdrToSrgb(pixels, transfer);
  const frames = Buffer.concat(parts.map(({ pixels }) => pixels));
  return wanted.sampling ? frames : loopToLength(frames, wanted);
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

// Selects a clip's time range and decodes it to bytes. Decoding is deterministic across machines, and corrupt frames
// are an error.

import type { Stretch } from '../../data/manifest.ts';
import { ffmpegVersion } from '../../environment/ffmpeg-program.ts';
import { knownFile, lookedAtBytes } from '../../text/known-files.ts';
import { BadSample } from '../bad-sample.ts';
import type { Decoded, DecodingShell } from '../ffmpeg/decoding-shell.ts';
import { faultIn, filmsOf, saidOf } from '../ffmpeg/ffmpeg-words.ts';
import type { Content, FileSeconds } from '../modality.ts';
import { lengthOf, reading } from '../read-content.ts';
import { type ClipDecoding, clipDecoding, lookedInto } from './clip-decoding.ts';
import type { ClipFrames } from './clip-frames.ts';
import type { ClipPixels } from './clips-together.ts';
import { hdrToSrgb, hdrTransferOf } from './hdr-to-srgb.ts';
import { type ClipPlace, lastPicture, picturesAt } from './pictures-at.ts';

/** The decoder version. Together with the options in this folder, it determines the decoded frames. */
export const clipDecoder = `ffmpeg ${ffmpegVersion}`;

/** Minimum fraction of the requested frames. A clip with fewer is rejected; any other short clip is looped. */
const shareMin = 0.5;

/** Thrown if the requested range has too few frames. Another range or stream of the file may have enough. */
class TooLittle extends BadSample {}

/** A time range of a file, with the file's duration if known. */
export interface ClipStretch extends Partial<Stretch> {
  /** The file's duration; absent if the header has not been read. */
  readonly fileSeconds?: FileSeconds | undefined;
}

/**
 * Decodes a video, or a time range of it, to [frames, height, width, 3] RGB bytes. Throws BadSample, or SetupMissing
 * without ffmpeg.
 */
export async function decodeClip(
  video: Content,
  stretch: ClipStretch,
  wanted: ClipFrames,
  decoding: ClipDecoding = clipDecoding,
): Promise<Uint8Array> {
  const bytes = await lengthOf(video);
  if (bytes === 0) throw new BadSample('the file is empty');
  const { end } = stretch;
  const fileSeconds =
    stretch.fileSeconds ?? (end === undefined ? await decoding.headers.ask(video) : null) ?? undefined;
  const last = end ?? fileSeconds;
  if (typeof last === 'number' && isSmall(bytes, fileSeconds)) {
    const place = framesToDecode(stretch, last, { ...wanted, film: 0 });
    const found = await decoding.clips.ask({ video, wanted, place });
    const clip = found && (await orTooLittle(async () => clipOfPixels(found, wanted)));
    if (clip !== null && !(clip instanceof TooLittle)) return clip;
  }
  return decoding.shells
    .use((shell) => decodedAlone(shell, video, { ...stretch, fileSeconds }, wanted))
    .catch(async (thrown: unknown) => {
      throw thrown instanceof BadSample ? ((await otherFile(video)) ?? thrown) : thrown;
    });
}

/** Identifies a file that is not a video, such as a web page saved instead of it. Returns null for an unknown type. */
async function otherFile(video: Content): Promise<BadSample | null> {
  const found = await reading(video, async (read) => knownFile(await read(0, lookedAtBytes)));
  if (found === null || found.what === 'a video') return null;
  return new BadSample(`found ${found.what}; ${found.remedy ?? 'expected a video'}`);
}

/** Limits on file size or bytes per second for batched decoding, whose videos are all in memory at once. */
const smallBytes = 2 * 2 ** 20;
const smallBytesPerSecond = 2 ** 18;

function isSmall(bytes: number, seconds: FileSeconds | undefined): boolean {
  return bytes <= smallBytes || (typeof seconds === 'number' && bytes <= seconds * smallBytesPerSecond);
}

async function decodedAlone(
  shell: DecodingShell,
  video: Content,
  stretch: ClipStretch,
  wanted: ClipFrames,
): Promise<Uint8Array> {
  await shell.take(video);
  const found = await orTooLittle(() => clipOf(shell, video, stretch, { ...wanted, film: 0 }));
  if (!(found instanceof TooLittle)) return found;
  // The first video stream may be a still image, followed by the actual video.
  const { said } = await lookedInto(shell);
  for (let film = 1; film < Math.min(filmsOf(said).length, filmsMax); film++) {
    const other = await orTooLittle(() => clipOf(shell, video, stretch, { ...wanted, film }));
    if (!(other instanceof TooLittle)) return other;
  }
  throw found;
}

/** Maximum number of video streams tried per file. */
const filmsMax = 4;

async function orTooLittle<T>(decode: () => Promise<T>): Promise<T | TooLittle> {
  try {
    return await decode();
  } catch (thrown) {
    if (thrown instanceof TooLittle) return thrown;
    throw thrown;
  }
}

interface FilmFrames extends ClipFrames {
  /** Index of the video stream in the file. */
  readonly film: number;
}

async function clipOf(
  shell: DecodingShell,
  video: Content,
  stretch: ClipStretch,
  wanted: FilmFrames,
): Promise<Uint8Array> {
  const { end, fileSeconds } = stretch;
  const clipUntil = async (last: number): Promise<Uint8Array> => {
    const place = framesToDecode(stretch, last, wanted);
    return clipFrom(await picturesAt(shell, { video, wanted, place }), wanted, place);
  };
  if (end !== undefined) return clipUntil(end);
  const isKnown = fileSeconds !== undefined && fileSeconds !== 'unreadable';
  const seconds = isKnown ? fileSeconds : ((await lookedInto(shell)).seconds ?? 'unsaid');
  const found = seconds === 'unsaid' ? null : await orTooLittle(() => clipUntil(seconds));
  if (found !== null && !(found instanceof TooLittle)) return found;
  // The audio may outlast the video, and an interrupted recording has no duration in its header.
  const last = await lastPicture(shell, wanted.film);
  if (seconds !== 'unsaid' && !last.endedWell)
    throw new BadSample(`the file is truncated: copy it again (${saidOf(last.said)})`);
  if (last.pictures < 2) throw new TooLittle('the video has a single frame');
  return clipUntil(last.seconds);
}

/** Locates a clip in its video stream. `last` is the end of the time range, or of the file, in seconds. */
function framesToDecode({ start = 0, end }: ClipStretch, last: number, wanted: FilmFrames): ClipPlace {
  const first = firstSecond({ start, end: last }, wanted);
  // Only an explicit time range may end before the clip does.
  const there = end === undefined ? wanted.frames : Math.ceil((end - first) * wanted.framesPerSecond);
  return { film: wanted.film, first, frames: Math.max(1, Math.min(wanted.frames, there)) };
}

function firstSecond({ start, end }: Required<Stretch>, { frames, framesPerSecond, moment }: ClipFrames): number {
  const seconds = frames / framesPerSecond;
  if (moment === undefined) return Math.max(start, (start + end - seconds) / 2);
  return start + moment * Math.max(0, end - seconds - start);
}

/** Builds a clip from the decoder's output. Throws BadSample. */
function clipFrom({ output, endedWell, said }: Decoded, wanted: ClipFrames, { first }: ClipPlace): Uint8Array {
  if (!endedWell) throw new BadSample(faultIn(said, first) || 'the decoder exited without an error message');
  if (output.length === 0) throw new TooLittle(`the video has no frame at ${Number(first.toFixed(2))} s`);
  return clipOfPixels({ pixels: output, transfer: hdrTransferOf(said) }, wanted);
}

function clipOfPixels({ pixels, transfer }: ClipPixels, wanted: ClipFrames): Uint8Array {
  if (transfer !== null) hdrToSrgb(pixels, transfer);
  return repeated(pixels, wanted);
}

/** Loops a short clip to the requested length. Throws BadSample if it has too few frames. */
function repeated(found: Buffer, { frames, height, width, framesPerSecond }: ClipFrames): Uint8Array {
  const frameBytes = height * width * 3;
  const there = Math.floor(found.length / frameBytes);
  if (there === frames) return found;
  if (there < shareMin * frames) {
    throw new TooLittle(`the video is too short: ${there} of ${frames} frames at ${framesPerSecond} fps`);
  }
  const clip = new Uint8Array(frames * frameBytes);
  for (let at = 0; at < clip.length; at += there * frameBytes) {
    clip.set(found.subarray(0, Math.min(there * frameBytes, clip.length - at)), at);
  }
  return clip;
}

// Process-wide video decoding resources: the pool of ffmpeg shells, and the request batchers and caches that use it.

import type { FileSeconds } from '@thaw/common/data/duration-cache.ts';
import { isFrameFolder, listFrames } from '@thaw/common/data/frames/frame-folder.ts';
import { frameVideoSeconds } from '@thaw/common/data/frames/frame-video.ts';
import { readSampleFile } from '@thaw/common/data/sample-file.ts';
import type { DecodingShell } from '../ffmpeg/decoding-shell.ts';
import { type DecodingShells, decodeConcurrency, decodingShells } from '../ffmpeg/decoding-shells.ts';
import {
  headerOf,
  inputLogsOf,
  inputPlaceholder,
  logOptions,
  type VideoHeader,
  videoStreamsOf,
  videosMax,
} from '../ffmpeg/ffmpeg-cli.ts';
import { RequestBatcher } from '../ffmpeg/request-batcher.ts';
import { clipsPerCore, tinyVideoBytesMax } from '../loader-layout.ts';
import type { Content } from '../modality.ts';
import { contentKey, lengthOf, withReader } from '../read-content.ts';
import { type BatchedSpan, type ClipPixels, decodeClipBatch, nextClipBatch } from './decode-batch.ts';
import { findMoovBox, frameSides, trackSeconds } from './mp4-index.ts';
import { TimelineCache } from './timeline-cache.ts';
import { isStreamRecording, scannedSeconds, statedSeconds } from './video-duration.ts';

export interface OpenVideo {
  readonly video: Content;
  readonly bytes: number;
  readonly isStream: boolean;
  /** Whether it is a short MP4 file with small frames. `video` then has its bytes. */
  readonly isTiny: boolean;
}

type FrameSize = NonNullable<VideoHeader['frameSize']>;

export class ClipDecoding {
  readonly shells: DecodingShells;
  readonly headers: RequestBatcher<Content, VideoHeader>;
  readonly clips: RequestBatcher<BatchedSpan, ClipPixels>;
  readonly timelines: TimelineCache;
  /** Opens a sample's video. A tiny one, or a folder of frames, is read into memory. */
  readonly open = shared(openVideo);
  /** Returns a file's duration as a player shows it, including any audio after the last frame. Never throws. */
  readonly fileSeconds = shared(
    // Decoding reports the reason later.
    (video): Promise<FileSeconds> => this.#measure(video).catch(() => 'unreadable'),
  );
  /** Returns the duration without that audio if an MP4 index has it, which needs no ffmpeg run; else the file's. */
  readonly videoSeconds = shared(async (video) => (await indexedSeconds(video)) ?? this.fileSeconds(video));

  constructor(shells: DecodingShells) {
    this.shells = shells;
    this.headers = new RequestBatcher(shells, readHeaderBatch);
    this.clips = new RequestBatcher(shells, decodeClipBatch, nextClipBatch);
    this.timelines = new TimelineCache(shells);
  }

  /** Returns a frame's width / height as a player shows it, or null for an unreadable video. */
  async aspectRatio(video: Content): Promise<number | null> {
    const header = await this.#header(video).catch(() => null);
    return header?.aspectRatio ?? null;
  }

  /** Like aspectRatio(), for results that must not depend on a transient error. A header without a frame size gives 1. */
  async requireAspectRatio(video: Content): Promise<number> {
    return (await this.#header(video)).aspectRatio ?? 1;
  }

  /** Returns the pixels of one second's frames, or undefined if the header lacks them. Never throws. */
  async pixelRate(video: Content): Promise<number | undefined> {
    const { frameSize, framesPerSecond } = (await this.#header(video).catch(() => null)) ?? {};
    return frameSize && framesPerSecond && frameSize.width * frameSize.height * framesPerSecond;
  }

  /** Limits each side of `size` to that of the video's frames, rounded up to an even number. */
  async limitedToFrames(video: Content, size: FrameSize): Promise<FrameSize> {
    // An MP4 index needs no ffmpeg run, but does not show the rotation.
    const sides = await fromIndex(video, frameSides);
    if (sides && Math.min(...sides) >= Math.max(size.width, size.height)) return size;
    const isSquare = sides && sides[0] === sides[1];
    const { width, height } = isSquare
      ? { width: sides[0], height: sides[1] }
      : ((await this.#header(video)).frameSize ?? size);
    return { height: Math.min(size.height, height + (height % 2)), width: Math.min(size.width, width + (width % 2)) };
  }

  /** Like videoSeconds(), for results that must not depend on a transient error. */
  async requireVideoSeconds(video: Content): Promise<FileSeconds> {
    return (await indexedSeconds(video)) ?? this.#measure(video);
  }

  async #measure(video: Content): Promise<FileSeconds> {
    if (isFrameFolder(video)) return frameVideoSeconds((await listFrames(video)).length);
    const stated = (await isStreamRecording(video)) ? null : statedSeconds(await this.#header(video));
    return stated ?? scannedSeconds(await this.timelines.of(video));
  }

  async #header(video: Content): Promise<VideoHeader> {
    const readAlone = async (shell: DecodingShell): Promise<VideoHeader> => headerOf(await headerLog(shell, [video]));
    return (await this.headers.submit(video)) ?? this.shells.use(readAlone);
  }
}

/** Concurrent calls for one video share the lookup, so its views reach the decoder in the same turn of the event loop. */
function shared<T>(lookUp: (video: Content) => Promise<T>): (video: Content) => Promise<T> {
  const pending = new Map<string | Uint8Array, Promise<T>>();
  return (video) => {
    const key = contentKey(video);
    const found = pending.get(key) ?? lookUp(video).finally(() => pending.delete(key));
    pending.set(key, found);
    return found;
  };
}

async function openVideo(content: Content): Promise<OpenVideo> {
  const video = isFrameFolder(content)
    ? await readSampleFile({ file: content, bytes: undefined, content: undefined })
    : content;
  const bytes = await lengthOf(video);
  // Another format fails to parse, and a file that cannot be read is reported when it is decoded.
  const tiny = bytes <= tinyVideoBytesMax ? await readIfTiny(video, bytes).catch(() => null) : null;
  return { video: tiny ?? video, bytes, isStream: await isStreamRecording(tiny ?? video), isTiny: tiny !== null };
}

/** Decoding a tiny video takes less time than starting ffmpeg, and about a megabyte of memory. */
const tinyPixelsMax = 160 * 160;

async function readIfTiny(video: Content, bytes: number): Promise<Uint8Array | null> {
  const whole = video instanceof Uint8Array ? video : await withReader(video, (read) => read(0, bytes));
  const movie = await withReader(whole, findMoovBox);
  const [width = 0, height = 0] = (movie && frameSides(movie)) ?? [];
  return width * height > 0 && width * height <= tinyPixelsMax ? whole : null;
}

function indexedSeconds(video: Content): Promise<number | null> {
  return fromIndex(video, trackSeconds);
}

function fromIndex<T>(video: Content, read: (movie: Buffer) => T | null): Promise<T | null> {
  return (
    withReader(video, findMoovBox)
      .then((movie) => movie && read(movie))
      // Any other format fails to parse.
      .catch(() => null)
  );
}

export const clipDecoding = new ClipDecoding(decodingShells);

/** The useful number of concurrent requests for clips of this size: the next batch fills while the current one is decoded. */
export function clipConcurrency(clipBytes: number): number {
  return Math.max(2 * videosMax, clipsPerCore(clipBytes)) * decodeConcurrency;
}

/** Reads the headers of several files in one ffmpeg run, which stops at the first file without a valid header. */
async function readHeaderBatch(
  shell: DecodingShell,
  videos: readonly Content[],
): Promise<readonly (VideoHeader | null)[]> {
  const inputs = inputLogsOf(await headerLog(shell, videos));
  return inputs.map((input) => (videoStreamsOf(input).length > 0 ? headerOf(input) : null));
}

async function headerLog(shell: DecodingShell, videos: readonly Content[]): Promise<string> {
  await shell.setInputs(...videos);
  return (await shell.run([...logOptions, ...videos.flatMap((_, i) => inputPlaceholder(i))])).stderr;
}

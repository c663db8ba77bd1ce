// Process-wide video decoding resources: the pool of ffmpeg shells, and the request batchers that use it.

import type { FileSeconds } from '../../data/duration-cache.ts';
import { isFrameFolder, listFrames } from '../../data/frames/frame-folder.ts';
import { frameVideoSeconds } from '../../data/frames/frame-video.ts';
import { readSampleFile } from '../../data/sample-file.ts';
import type { DecodingShell } from '../ffmpeg/decoding-shell.ts';
import { type DecodingShells, decodeConcurrency, decodingShells } from '../ffmpeg/decoding-shells.ts';
import { inputPlaceholder, logOptions, videoSeconds, videoStreamsOf, videosMax } from '../ffmpeg/ffmpeg-cli.ts';
import { RequestBatcher } from '../ffmpeg/request-batcher.ts';
import type { Content } from '../modality.ts';
import { contentKey, lengthOf, withReader } from '../read-content.ts';
import { type BatchedSpan, type ClipPixels, decodeClipBatch, nextClipBatch } from './decode-batch.ts';
import { findMoovBox, trackSeconds } from './mp4-index.ts';

export class ClipDecoding {
  readonly shells: DecodingShells;
  readonly headers: RequestBatcher<Content, FileSeconds>;
  readonly clips: RequestBatcher<BatchedSpan, ClipPixels>;
  /** Returns a sample's video and its size. A folder of frames is read into memory. */
  readonly open = shared(openVideo);
  /**
   * Returns a video's duration from its MP4 index, which needs no ffmpeg run, or else from its header; null if that is
   * unreadable.
   */
  readonly videoSeconds = shared((video) => this.#measure(video));

  constructor(shells: DecodingShells) {
    this.shells = shells;
    this.headers = new RequestBatcher(shells, readHeaderBatch);
    this.clips = new RequestBatcher(shells, decodeClipBatch, nextClipBatch);
  }

  async #measure(video: Content): Promise<FileSeconds | null> {
    if (isFrameFolder(video)) return videoFileSeconds(video, this);
    const indexed = await withReader(video, findMoovBox)
      .then((movie) => movie && trackSeconds(movie))
      // Any other format fails to parse.
      .catch(() => null);
    return indexed ?? this.headers.submit(video);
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

async function openVideo(content: Content): Promise<{ readonly video: Content; readonly bytes: number }> {
  const video = isFrameFolder(content)
    ? await readSampleFile({ file: content, bytes: undefined, content: undefined })
    : content;
  return { video, bytes: await lengthOf(video) };
}

export const clipDecoding = new ClipDecoding(decodingShells);

/** The useful number of concurrent clip requests: the next batch fills while the current one is decoded. */
export const clipConcurrency = 2 * videosMax * decodeConcurrency;

/** Reads the headers of several files in one ffmpeg run, which stops at the first file without a valid header. */
async function readHeaderBatch(
  shell: DecodingShell,
  videos: readonly Content[],
): Promise<readonly (FileSeconds | null)[]> {
  await shell.setInputs(...videos);
  const { stderr } = await shell.run([...logOptions, ...videos.flatMap((_, i) => inputPlaceholder(i))]);
  const [, ...inputs] = stderr.split(/^\[info\] Input #/m);
  return inputs.map((input) => (videoStreamsOf(input).length > 0 ? (videoSeconds(input) ?? 'unsaid') : null));
}

/** Reads the header of the shell's video. Throws BadSample if there is no video stream. */
export async function probeVideo(
  shell: DecodingShell,
): Promise<{ readonly stderr: string; readonly seconds: number | null }> {
  const { stderr } = await shell.run([...logOptions, ...inputPlaceholder()]);
  return { stderr, seconds: videoSeconds(stderr) };
}

/** Returns a file's duration in seconds, according to its header. */
export async function videoFileSeconds(
  video: Content,
  { headers, shells }: ClipDecoding = clipDecoding,
): Promise<FileSeconds> {
  if (isFrameFolder(video))
    return listFrames(video).then(
      ({ length }) => frameVideoSeconds(length),
      () => 'unreadable',
    );
  const found = await headers.submit(video);
  if (found !== null) return found;
  const alone = shells.use(async (shell) => {
    await shell.setInputs(video);
    return (await probeVideo(shell)).seconds ?? 'unsaid';
  });
  // Decoding reports the reason later.
  return alone.catch(() => 'unreadable');
}

// Thumbnails, previews and dataset warnings for clips.

import type { TimeRange } from '@thaw/common/data/manifest.ts';
import { inputPreview } from '../images/input-preview.ts';
import { imageThumbnail } from '../images/thumbnail.ts';
import type { Content, Thumbnail, UnreadSample } from '../modality.ts';
import { spotCheckWarnings } from '../spot-check.ts';
import { decodeClip } from './decode-clip.ts';
import { type ClipSampling, totalFrames } from './sampling.ts';
import { type ClipSettings, samplingOf } from './settings.ts';

/** A thumbnail is a square grid with this many frames per side. */
const framesPerSide = 2;
/** Height and width of a thumbnail frame, in pixels. */
const side = 96;
const frameSize = { height: side, width: side };
const thumbnailFrames = { frames: framesPerSide ** 2, sampling: 'uniform', segments: 1 } as const;

/** Returns a thumbnail of four frames from the whole clip, in reading order. Throws if the clip cannot be decoded. */
export async function clipThumbnail(bytes: Content, timeRange?: TimeRange): Promise<Thumbnail> {
  const clip = await decodeClip(bytes, timeRange ?? {}, { ...frameSize, ...thumbnailFrames, resize: 'pad' });
  const frameBytes = side * side * 3;
  const frameAt = (i: number) => clip.subarray(i * frameBytes, (i + 1) * frameBytes);
  const frames = Array.from({ length: thumbnailFrames.frames }, (_, i) => frameAt(i));
  return imageThumbnail(await inputPreview(frames, frameSize, framesPerSide));
}

/** Renders a preprocessed clip as an image of evenly spaced frames, from the first to the last. */
export function clipPreview(row: Uint8Array, settings: ClipSettings): Promise<Uint8Array> {
  const [{ height, width }, frames] = [settings, totalFrames(settings)];
  const frameBytes = height * width * 3;
  const count = Math.min(frames, framesPerSide ** 2);
  const chosen = Array.from({ length: count }, (_, i) => Math.round((i * (frames - 1)) / Math.max(1, count - 1)));
  return inputPreview(
    chosen.map((frame) => row.subarray(frame * frameBytes, (frame + 1) * frameBytes)),
    { height, width },
  );
}

/** Returns warnings about the clips of a split. They are read with the job's sampling. */
export function clipWarnings(
  set: string,
  samples: readonly UnreadSample[],
  sampling: ClipSampling = thumbnailFrames,
): Promise<string[]> {
  return spotCheckWarnings({ set, noun: 'clip' }, samples, (bytes, { timeRange }) =>
    decodeClip(bytes, timeRange ?? {}, { ...frameSize, ...samplingOf(sampling), resize: 'squash' }),
  );
}

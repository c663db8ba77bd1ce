// Shows clips to people and compares them, by a few of their frames, from the video's middle as the network has them.

import sharp from 'sharp';
import type { Stretch } from '../../data/manifest.ts';
import { type Fingerprint, pictureFingerprints } from '../images/fingerprint.ts';
import { rowPicture } from '../images/row-picture.ts';
import { pictureThumbnail } from '../images/thumbnail.ts';
import type { Content, Fingerprints, Thumbnail, UnreadSample } from '../modality.ts';
import { setWarnings } from '../set-warnings.ts';
import { decodeClip } from './decode-clip.ts';
import type { ClipSettings } from './settings.ts';

/** How many frames of a thumbnail stand side by side, and how many below each other. */
const across = 2;
/** Height and width of such a frame, in pixels. */
const side = 96;
const fewFrames = { height: side, width: side, frames: across ** 2, framesPerSecond: 3 } as const;

/** A thumbnail of four frames, in reading order. Throws with the reason where there is none. */
export async function clipThumbnail(bytes: Content, stretch?: Stretch): Promise<Thumbnail> {
  const clip = await decodeClip(bytes, stretch ?? {}, { ...fewFrames, resize: 'pad' });
  const frameBytes = side * side * 3;
  const frames = Array.from({ length: fewFrames.frames }, (_, i) => ({
    input: Buffer.from(clip.subarray(i * frameBytes, (i + 1) * frameBytes)),
    raw: { width: side, height: side, channels: 3 as const },
    left: (i % across) * side,
    top: Math.floor(i / across) * side,
  }));
  const sheet = { width: across * side, height: across * side, channels: 3 as const, background: '#000000' };
  return pictureThumbnail(await sharp({ create: sheet }).composite(frames).png().toBuffer());
}

/** A picture of the row that a network takes: some of its frames, from the first to the last. */
export function framesOfRow(row: Uint8Array, { height, width, frames }: ClipSettings): Promise<Uint8Array> {
  const frameBytes = height * width * 3;
  const count = Math.min(frames, across ** 2);
  const chosen = Array.from({ length: count }, (_, i) => Math.round((i * (frames - 1)) / Math.max(1, count - 1)));
  return rowPicture(
    chosen.map((frame) => row.subarray(frame * frameBytes, (frame + 1) * frameBytes)),
    { height, width },
  );
}

/** Compares clips by their middle frames. */
export const clipFingerprints: Fingerprints<Fingerprint> = {
  async of(bytes, stretch) {
    const frame = await decodeClip(bytes, stretch ?? {}, { ...fewFrames, frames: 1, resize: 'squash' });
    const raw = { width: side, height: side, channels: 3 as const };
    return pictureFingerprints.of(await sharp(frame, { raw }).png().toBuffer());
  },
  likeness: pictureFingerprints.likeness,
};

/** Warns of clips of a set. What is too short is so for the frames that the job wants. */
export function clipWarnings(
  set: string,
  samples: readonly UnreadSample[],
  { frames, framesPerSecond }: Pick<ClipSettings, 'frames' | 'framesPerSecond'> = fewFrames,
): Promise<string[]> {
  return setWarnings({ set, noun: 'clip' }, samples, (bytes, { stretch }) =>
    decodeClip(bytes, stretch ?? {}, { ...fewFrames, resize: 'squash', frames, framesPerSecond }),
  );
}

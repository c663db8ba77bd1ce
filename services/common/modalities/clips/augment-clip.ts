// Varies a clip. What is drawn for it is done to each of its frames alike, as a camera would have it. When and where it
// is taken from the video is drawn first, before anything is decoded.

import type { RandomStream } from '../../random/stream.ts';
import { varied } from '../images/augmentation/augment.ts';
import type { Augmentation } from '../images/augmentation/augmentation.ts';
import { between, drawView } from '../images/augmentation/draw-view.ts';
import type { ClipPart } from './clip-frames.ts';
import type { ClipSettings } from './settings.ts';

export type ClipVariation =
  | Augmentation
  /** Takes the frames from a random moment. */
  | { readonly kind: 'moment' };

interface Varying {
  readonly augment: readonly ClipVariation[];
  /** Random numbers for the sample and its view. */
  readonly stream: RandomStream;
}

/** Draws the part of the video that the clip shows. */
export function drawnPart({ augment, stream }: Varying): ClipPart {
  const part: { -readonly [K in keyof ClipPart]: ClipPart[K] } = {};
  if (augment.some(({ kind }) => kind === 'moment')) part.moment = stream.uniform();
  const crop = augment.find((one) => one.kind === 'crop');
  if (!crop) return part;
  const [low, high] = crop.aspect;
  const area = between(stream, crop.area);
  const aspect = Math.exp(between(stream, [Math.log(low), Math.log(high)]));
  return { ...part, window: { area, aspect, left: stream.uniform(), top: stream.uniform() } };
}

/** Varies a clip of [frames, height, width, 3] rgb bytes. */
export function augmentedClip(
  clip: Uint8Array,
  { settings, augment, stream }: Varying & { readonly settings: ClipSettings },
): Uint8Array {
  const frameBytes = clip.length / settings.frames;
  const ofFrames = augment.filter((one) => one.kind !== 'moment' && one.kind !== 'crop');
  const { steps } = drawView(ofFrames, stream, null);
  const frames = new Uint8Array(clip.length);
  for (let start = 0; start < clip.length; start += frameBytes) {
    frames.set(varied(clip.subarray(start, start + frameBytes), steps, settings), start);
  }
  return frames;
}

// Clip augmentation. The same random transform is applied to every frame. Temporal and spatial crops are sampled first,
// before decoding.

import type { RandomStream } from '@thaw/common/random/stream.ts';
import { applyAugmentations } from '../images/augmentation/augment.ts';
import type { Augmentation } from '../images/augmentation/augmentation.ts';
import { sampleView, uniformBetween } from '../images/augmentation/sample-view.ts';
import type { ClipPart, ClipWindow } from './clip-frames.ts';
import { totalFrames } from './sampling.ts';
import type { ClipSettings } from './settings.ts';

export type ClipAugmentation =
  | (Augmentation & Pick<ClipWindow, 'isRelative'>)
  /** Random temporal crop. */
  | { readonly kind: 'moment' };

interface AugmentOptions {
  readonly augment: readonly ClipAugmentation[];
  /** Random numbers for the sample and its view. */
  readonly stream: RandomStream;
}

/** Samples the temporal and spatial crop. */
export function sampleClipCrop({ augment, stream }: AugmentOptions): ClipPart {
  const part: { -readonly [K in keyof ClipPart]: ClipPart[K] } = {};
  if (augment.some(({ kind }) => kind === 'moment')) part.moment = stream.uniform();
  const crop = augment.find((one) => one.kind === 'crop');
  if (!crop) return part;
  const [low, high] = crop.aspect;
  const area = uniformBetween(stream, crop.area);
  const aspect = Math.exp(uniformBetween(stream, [Math.log(low), Math.log(high)]));
  const window = { area, aspect, left: stream.uniform(), top: stream.uniform() };
  return { ...part, window: crop.isRelative ? { ...window, isRelative: true } : window };
}

/** Augments a clip of [frames, height, width, 3] RGB bytes. */
export function augmentedClip(
  clip: Uint8Array,
  { settings, augment, stream }: AugmentOptions & { readonly settings: ClipSettings },
): Uint8Array {
  const frameBytes = clip.length / totalFrames(settings);
  const frameAugmentations = augment.filter((one) => one.kind !== 'moment' && one.kind !== 'crop');
  const { steps } = sampleView(frameAugmentations, stream, null);
  if (steps.length === 0) return clip;
  const frames = new Uint8Array(clip.length);
  for (let start = 0; start < clip.length; start += frameBytes) {
    frames.set(applyAugmentations(clip.subarray(start, start + frameBytes), steps, settings), start);
  }
  return frames;
}

// Samples all random parameters of an augmented view from the view's random stream. They are applied to both pixels and
// coordinates, so annotations stay aligned with the image. Do not change the sampling order: the views of existing jobs
// depend on it.

import { assertNever, invariant } from '@thaw/common/errors/thaw-error.ts';
import type { SampleSize } from '@thaw/common/labels/affine.ts';
import type { RandomStream } from '@thaw/common/random/stream.ts';
import type { Augmentation } from './augmentation.ts';
import { type SampledOperation, sampleOperations } from './rand-augment.ts';
import { rotation, type Warp } from './warp.ts';

export interface View {
  /** The crop of the upright image. If null, the whole image is resized according to the input settings. */
  readonly window: Window | null;
  /** Transforms that are applied in order after resizing. */
  readonly steps: readonly Step[];
}

/** A crop in integer pixels of the upright image. It is resized to the input size regardless of its aspect ratio. */
export interface Window extends SampleSize {
  readonly left: number;
  readonly top: number;
}

export type Step =
  | { readonly kind: 'mirror'; readonly axis: 'horizontal' | 'vertical' }
  | { readonly kind: 'warp'; readonly warp: Warp }
  | { readonly kind: 'brightness' | 'contrast'; readonly factor: number }
  | { readonly kind: 'operation'; readonly drawn: SampledOperation };

/** Samples a view. `size` is the size of the upright image, required only for a crop. */
export function sampleView(augment: readonly Augmentation[], stream: RandomStream, size: SampleSize | null): View {
  const crop = cropOf(augment);
  invariant(crop === undefined || size !== null, 'sampling a crop requires the image size');
  const window = crop && size ? sampleCrop(crop, stream, size) : null;
  return { window, steps: augment.flatMap((augmentation) => sampleSteps(augmentation, stream)) };
}

type Crop = Extract<Augmentation, { kind: 'crop' }>;

export function cropOf(augment: readonly Augmentation[]): Crop | undefined {
  return augment.find((augmentation) => augmentation.kind === 'crop');
}

/** Samples a random resized crop, with a uniform area fraction and a log-uniform aspect ratio. */
function sampleCrop(crop: Crop, stream: RandomStream, size: SampleSize): Window {
  const area = uniformBetween(stream, crop.area) * size.width * size.height;
  const [low, high] = crop.aspect;
  const aspect = Math.exp(uniformBetween(stream, [Math.log(low), Math.log(high)]));
  const limited = (value: number, most: number): number => Math.min(most, Math.max(1, Math.round(value)));
  const width = limited(Math.sqrt(area * aspect), size.width);
  const height = limited(Math.sqrt(area / aspect), size.height);
  const left = stream.below(size.width - width + 1);
  const top = stream.below(size.height - height + 1);
  return { left, top, width, height };
}

function sampleSteps(augmentation: Augmentation, stream: RandomStream): Step[] {
  switch (augmentation.kind) {
    case 'flip':
      return stream.uniform() < 0.5 ? [] : [{ kind: 'mirror', axis: augmentation.axis }];
    case 'rotate':
      return [{ kind: 'warp', warp: rotation(uniformBetween(stream, [-augmentation.degrees, augmentation.degrees])) }];
    case 'brightness':
    case 'contrast': {
      const { kind, amount } = augmentation;
      return [{ kind, factor: uniformBetween(stream, [1 - amount, 1 + amount]) }];
    }
    case 'randAugment':
      return sampleOperations(augmentation, stream).map((drawn) => ({ kind: 'operation', drawn }));
    case 'crop':
      return []; // the crop is sampled separately, as View.window
    default:
      return assertNever(augmentation, 'augmentation');
  }
}

/** Samples uniformly from a range. */
export function uniformBetween(stream: RandomStream, [low, high]: readonly [number, number]): number {
  return low + (high - low) * stream.uniform();
}

// Draws how one view of a picture varies: everything that chance decides, from the view's own stream. augment.ts does
// it to pixels, placing.ts to places, so that labels follow their picture. The order of draws must stay: views of
// earlier jobs depend on it.

import { assertNever, invariant } from '../../../errors/thaw-error.ts';
import type { RandomStream } from '../../../random/stream.ts';
import type { SampleSize } from '../../placement.ts';
import type { Augmentation } from './augmentation.ts';
import { type DrawnOperation, drawnOperations } from './rand-augment.ts';
import { rotation, type Warp } from './warp.ts';

export interface View {
  /** The part of the upright picture that is seen; null: all of it, as the input's settings resize it. */
  readonly window: Window | null;
  /** Changes that are made one after the other, once the picture has the input's size. */
  readonly steps: readonly Step[];
}

/** A window in whole pixels of the upright picture, which is resized to the input whatever its shape. */
export interface Window extends SampleSize {
  readonly left: number;
  readonly top: number;
}

export type Step =
  | { readonly kind: 'mirror'; readonly axis: 'horizontal' | 'vertical' }
  | { readonly kind: 'warp'; readonly warp: Warp }
  | { readonly kind: 'brightness' | 'contrast'; readonly factor: number }
  | { readonly kind: 'operation'; readonly drawn: DrawnOperation };

/** Draws a view. `size`: that of the upright picture, which only a crop needs. */
export function drawView(augment: readonly Augmentation[], stream: RandomStream, size: SampleSize | null): View {
  const crop = cropOf(augment);
  invariant(crop === undefined || size !== null, 'a crop is drawn for a picture whose size is known');
  const window = crop && size ? drawWindow(crop, stream, size) : null;
  return { window, steps: augment.flatMap((augmentation) => drawSteps(augmentation, stream)) };
}

type Crop = Extract<Augmentation, { kind: 'crop' }>;

export function cropOf(augment: readonly Augmentation[]): Crop | undefined {
  return augment.find((augmentation) => augmentation.kind === 'crop');
}

/** Draws a window whose area is a fraction of the picture's, and whose aspect is log-uniform. */
function drawWindow(crop: Crop, stream: RandomStream, size: SampleSize): Window {
  const area = between(stream, crop.area) * size.width * size.height;
  const [low, high] = crop.aspect;
  const aspect = Math.exp(between(stream, [Math.log(low), Math.log(high)]));
  const limited = (value: number, most: number): number => Math.min(most, Math.max(1, Math.round(value)));
  const width = limited(Math.sqrt(area * aspect), size.width);
  const height = limited(Math.sqrt(area / aspect), size.height);
  const left = stream.below(size.width - width + 1);
  const top = stream.below(size.height - height + 1);
  return { left, top, width, height };
}

function drawSteps(augmentation: Augmentation, stream: RandomStream): Step[] {
  switch (augmentation.kind) {
    case 'flip':
      return stream.uniform() < 0.5 ? [] : [{ kind: 'mirror', axis: augmentation.axis }];
    case 'rotate':
      return [{ kind: 'warp', warp: rotation(between(stream, [-augmentation.degrees, augmentation.degrees])) }];
    case 'brightness':
    case 'contrast': {
      const { kind, amount } = augmentation;
      return [{ kind, factor: between(stream, [1 - amount, 1 + amount]) }];
    }
    case 'randAugment':
      return drawnOperations(augmentation, stream).map((drawn) => ({ kind: 'operation', drawn }));
    case 'crop':
      return []; // a crop is the window
    default:
      return assertNever(augmentation, 'augmentation');
  }
}

/** Draws a uniform number between two. */
export function between(stream: RandomStream, [low, high]: readonly [number, number]): number {
  return low + (high - low) * stream.uniform();
}

// Image augmentations for the training set, with all defaults resolved.

import type { ChosenAugmentation } from '../input-fields.ts';

export type Augmentation =
  | { readonly kind: 'flip'; readonly axis: 'horizontal' | 'vertical' }
  /**
   * Takes a random crop of `area` (fraction of the image, uniform) and `aspect` (width / height), resized to the input.
   */
  | { readonly kind: 'crop'; readonly area: readonly [number, number]; readonly aspect: readonly [number, number] }
  /** Rotates the image around its center by a uniform angle in ±degrees. */
  | { readonly kind: 'rotate'; readonly degrees: number }
  /** Multiplies bytes by a uniform factor in 1 ± amount. */
  | { readonly kind: 'brightness'; readonly amount: number }
  /** Multiplies the distance from the image's mean by a uniform factor in 1 ± amount. */
  | { readonly kind: 'contrast'; readonly amount: number }
  /** Applies RandAugment. `operations` is the number of operations per image, and `magnitude` is 0..30. */
  | { readonly kind: 'randAugment'; readonly operations: number; readonly magnitude: number };

export function augmentationOf(choice: ChosenAugmentation): Augmentation {
  if (choice.flip) return { kind: 'flip', ...choice.flip };
  if (choice.rotate) return { kind: 'rotate', ...choice.rotate };
  if (choice.brightness) return { kind: 'brightness', ...choice.brightness };
  if (choice.contrast) return { kind: 'contrast', ...choice.contrast };
  if (choice.randAugment) return { kind: 'randAugment', ...choice.randAugment };
  const { area = [0.8, 1], aspect = [0.75, 1.3333] } = choice.crop ?? {};
  return {
    kind: 'crop',
    area: [area[0] as number, area[1] as number],
    aspect: [aspect[0] as number, aspect[1] as number],
  };
}

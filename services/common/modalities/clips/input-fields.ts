// Job file fields for clips: the image fields, plus the frame count and frame rate.

import { z } from 'zod';
import type { oneOf } from '../../schema/fields.ts';
import { imageAugmentations, imageInputSchema } from '../images/input-fields.ts';

const framesMax = 512;

export type ClipInput = z.infer<typeof clipInputSchema>;

export const clipInputSchema = z
  .strictObject({
    ...imageInputSchema.shape,
    frames: z
      .int()
      .min(2)
      .max(framesMax)
      .optional()
      .describe(
        "Video only: number of frames per clip. Default: 8 for V-JEPA 2, otherwise the model's own count, or 16.",
      ),
    framesPerSecond: z
      .number()
      .gt(0)
      .max(240)
      .optional()
      .describe(
        "Video only: frame sampling rate (fps), independent of the video's own frame rate. " +
          'Frames are sampled from the middle of the clip. Default: 4 for V-JEPA 2, otherwise 12.5.',
      ),
  })
  .describe('For video, the image settings apply to each frame.');

export const clipAugmentations = {
  ...imageAugmentations,
  moment: z
    .strictObject({})
    .describe(
      'Video only: random temporal crop. Samples frames at a random offset in the video or its time range, ' +
        'instead of the middle.',
    ),
};

/** An entry of `spec.data.augment`: an object with exactly one key of `clipAugmentations`. */
export type ChosenClipAugmentation = z.infer<ReturnType<typeof oneOf<typeof clipAugmentations>>>;

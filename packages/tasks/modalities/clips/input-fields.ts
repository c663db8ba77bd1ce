// Job file fields for clips: the image fields, plus the temporal sampling.

import type { oneOf } from '@thaw/common/schema/fields.ts';
import { z } from 'zod';
import { imageAugmentations, imageInputSchema } from '../images/input-fields.ts';
import { samplingNames } from './sampling.ts';

const [framesMax, segmentsMax] = [512, 16];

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
        "Video only: number of frames per segment. Default: 8 for V-JEPA 2, otherwise the model's own count, or 16.",
      ),
    sampling: z
      .enum(samplingNames)
      .optional()
      .describe(
        'Video only: `uniform` spreads the frames evenly over each segment. `dense` takes them from its middle at ' +
          '`framesPerSecond`, or at a higher rate if the segment is too short. `center` takes one clip at that rate ' +
          'from the middle of the video, and loops a shorter video. Default: `dense` if `framesPerSecond` ' +
          'is set; otherwise chosen from the model and the durations of the training videos.',
      ),
    segments: z
      .int()
      .min(1)
      .max(segmentsMax)
      .optional()
      .describe(
        'Video only: number of equal parts into which a video or its time range is divided. The backbone encodes ' +
          'each, and the head pools their features. Default: 1 to 4, from the durations of the training videos.',
      ),
    framesPerSecond: z
      .number()
      .gt(0)
      .max(240)
      .optional()
      .describe(
        "Video only: frame rate (fps) of dense and center sampling and of action detection, independent of the video's own. " +
          'Default: 4 for V-JEPA 2, otherwise 12.5.',
      ),
  })
  .describe('For video, the image settings apply to each frame.');

export const clipAugmentations = {
  ...imageAugmentations,
  moment: z
    .strictObject({})
    .describe(
      'Video only: random temporal crop. Samples frames at a random offset in each segment, instead of its middle.',
    ),
};

/** An entry of `spec.data.augment`: an object with exactly one key of `clipAugmentations`. */
export type ChosenClipAugmentation = z.infer<ReturnType<typeof oneOf<typeof clipAugmentations>>>;

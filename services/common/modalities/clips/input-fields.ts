// Fields of a job file for clips: those for their pictures, and how many pictures there are.

import { z } from 'zod';
import type { oneOf } from '../../job/schema/fields.ts';
import { pictureAugmentations, pictureInputSchema } from '../images/input-fields.ts';

const framesMax = 512;

export type ClipInput = z.infer<typeof clipInputSchema>;

export const clipInputSchema = z
  .strictObject({
    ...pictureInputSchema.shape,
    frames: z
      .int()
      .min(2)
      .max(framesMax)
      .optional()
      .describe('Of clips: pictures in one. Default: 8 for V-JEPA 2, else what the model was made for, else 16.'),
    framesPerSecond: z
      .number()
      .gt(0)
      .max(240)
      .optional()
      .describe(
        'Of clips: pictures taken from a second of the video, whatever its own rate. They come from the middle of the clip. Default: 4 for V-JEPA 2, else 12.5.',
      ),
  })
  .describe('Of clips, each frame is prepared so.');

export const clipAugmentations = {
  ...pictureAugmentations,
  moment: z
    .strictObject({})
    .describe('Of clips: frames come from a random moment of the video, or of its stretch, instead of the middle.'),
};

/** An object with one of these keys. */
export type ChosenVariation = z.infer<ReturnType<typeof oneOf<typeof clipAugmentations>>>;

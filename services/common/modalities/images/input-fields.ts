// Fields of a job file for pictures: those of spec.model.input, and the choices of spec.data.augment.

import { z } from 'zod';
import { fraction, type oneOf } from '../../job/schema/fields.ts';

const side = z.int().min(8).max(4096);
const channels = (number: z.ZodNumber, meaning: string) => z.array(number).length(3).describe(meaning);
const pair = (size: z.ZodNumber, meaning: string) => z.array(size).length(2).describe(meaning);
const positiveNumber = z.number().gt(0);

export type PictureInput = z.infer<typeof pictureInputSchema>;

export const pictureInputSchema = z
  .strictObject({
    size: side
      .optional()
      .describe('Height and width in pixels. Default: what the model was made for; 112 for V-JEPA 2.'),
    height: side.optional().describe('Height in pixels, where it differs from the width.'),
    width: side.optional().describe('Width in pixels, where it differs from the height.'),
    resize: z
      .enum(['squash', 'crop', 'pad'])
      .optional()
      .describe(
        'How a picture of another shape is fitted: squash (as Keras), crop the centre, or pad with black. Default: as the source of the model says, else squash.',
      ),
    preset: z
      .enum(['caffe', 'torch', 'tf', 'unit'])
      .optional()
      .describe(
        'Known pixel preparations: caffe (bgr, minus the ImageNet mean; VGG, ResNet50), torch (0..1, minus mean, over std), tf (-1..1; Inception, MobileNet), unit (0..1).',
      ),
    range: z
      .array(z.number())
      .length(2)
      .optional()
      .describe('Bytes 0..255 are mapped to this range, before mean and std.'),
    mean: channels(z.number(), 'Subtracted per channel, in the order of `channels`.').optional(),
    std: channels(positiveNumber, 'Divided by per channel, in the order of `channels`.').optional(),
    channels: z.enum(['rgb', 'bgr']).optional().describe('Order of the channels that the model expects. Default: rgb.'),
  })
  .describe(
    'How pixels are prepared. Models of the hub, examples, builtins and results of Thaw carry it; another file without it is refused.',
  );

export const pictureAugmentations = {
  flip: z
    .strictObject({
      axis: z.enum(['horizontal', 'vertical']).default('horizontal').describe('Which way the picture is mirrored.'),
    })
    .describe('Mirrors every other picture.'),
  crop: z
    .strictObject({
      area: pair(positiveNumber.max(1), 'Smallest and largest part of the picture, 0..1.').default([0.8, 1]),
      aspect: pair(positiveNumber, 'Narrowest and widest width / height.').default([0.75, 1.3333]),
    })
    .describe('A random part of the picture, resized to the input. Done first, on the whole picture; at most one.'),
  rotate: z
    .strictObject({ degrees: z.number().gt(0).max(180).describe('Largest angle, either way.') })
    .describe('Turns about the centre.'),
  brightness: z.strictObject({ amount: fraction('Bytes are multiplied by 1 ± this.') }).describe('Lighter or darker.'),
  contrast: z
    .strictObject({ amount: fraction('The distance from the mean is multiplied by 1 ± this.') })
    .describe('More or less contrast.'),
  randAugment: z
    .strictObject({
      operations: z.int().min(1).max(14).default(2).describe('Operations on each picture.'),
      magnitude: z.int().min(0).max(30).default(9).describe('Strength of all of them.'),
    })
    .describe(
      'RandAugment with the operations and magnitudes of torchvision: shears, shifts, turns, brightness, colour, contrast, sharpness, posterize, solarize, autocontrast, equalize.',
    ),
};

/** An object with one of these keys. */
export type ChosenAugmentation = z.infer<ReturnType<typeof oneOf<typeof pictureAugmentations>>>;

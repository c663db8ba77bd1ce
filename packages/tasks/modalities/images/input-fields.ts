// Job file fields for images: `spec.model.input` and the augmentations of `spec.data.augment`.

import { fraction, type oneOf } from '@thaw/common/schema/fields.ts';
import { z } from 'zod';

const side = z.int().min(8).max(4096);
const channels = (number: z.ZodNumber, meaning: string) => z.array(number).length(3).describe(meaning);
const pair = (size: z.ZodNumber, meaning: string) => z.array(size).length(2).describe(meaning);
const positiveNumber = z.number().gt(0);

export type ImageInput = z.infer<typeof imageInputSchema>;

export const imageInputSchema = z
  .strictObject({
    size: side
      .optional()
      .describe(
        "Input resolution: image height and width in pixels. Default: the model's native size; 112 for V-JEPA 2.",
      ),
    height: side.optional().describe('Input height in pixels, for non-square inputs.'),
    width: side.optional().describe('Input width in pixels, for non-square inputs.'),
    resize: z
      .enum(['squash', 'crop', 'pad'])
      .optional()
      .describe(
        'Resize mode for images with a different aspect ratio: squash (stretch, as in Keras), crop (center crop) ' +
          "or pad (letterbox with black). Default: the model's own setting, otherwise squash. Video classification " +
          'and tagging use squash, so that the model sees the whole frame.',
      ),
    preset: z
      .enum(['caffe', 'torch', 'tf', 'unit'])
      .optional()
      .describe(
        'Pixel normalization preset: caffe (BGR, ImageNet mean subtracted; VGG, ResNet50), ' +
          'torch (0..1, then ImageNet mean and std), tf (-1..1; Inception, MobileNet) or unit (0..1).',
      ),
    range: z
      .array(z.number())
      .length(2)
      .optional()
      .describe('Pixel values 0..255 are rescaled to this range before `mean` and `std` are applied.'),
    mean: channels(z.number(), 'Per-channel normalization mean, in the order of `channels`.').optional(),
    std: channels(
      positiveNumber,
      'Per-channel normalization standard deviation, in the order of `channels`.',
    ).optional(),
    channels: z.enum(['rgb', 'bgr']).optional().describe('Order of the channels that the model expects. Default: rgb.'),
  })
  .describe(
    'Image preprocessing. Hub, example, built-in and Thaw-trained models include their own; ' +
      'for other model files it is required.',
  );

export const imageAugmentations = {
  flip: z
    .strictObject({
      axis: z.enum(['horizontal', 'vertical']).default('horizontal').describe('Flip direction.'),
    })
    .describe('Random flip with probability 0.5.'),
  crop: z
    .strictObject({
      area: pair(positiveNumber.max(1), 'Minimum and maximum crop area as a fraction of the image, 0..1.').default([
        0.8, 1,
      ]),
      aspect: pair(
        positiveNumber,
        "Minimum and maximum aspect ratio (width / height). For uncropped video frames, a factor on the frame's own.",
      ).default([0.75, 1.3333]),
    })
    .describe('Random resized crop. Applied first, to the full-size image. At most one is allowed.'),
  rotate: z
    .strictObject({ degrees: z.number().gt(0).max(180).describe('Maximum angle in degrees, in either direction.') })
    .describe('Random rotation around the center.'),
  brightness: z
    .strictObject({ amount: fraction('Pixel values are multiplied by a random factor in 1 ± amount.') })
    .describe('Random brightness (color jitter).'),
  contrast: z
    .strictObject({
      amount: fraction("Each pixel's distance from the mean is multiplied by a random factor in 1 ± amount."),
    })
    .describe('Random contrast (color jitter).'),
  randAugment: z
    .strictObject({
      operations: z.int().min(1).max(14).default(2).describe('Number of operations per image.'),
      magnitude: z.int().min(0).max(30).default(9).describe('Magnitude of every operation.'),
    })
    .describe(
      "RandAugment with torchvision's operations and magnitudes: shear, translate, rotate, brightness, color, " +
        'contrast, sharpness, posterize, solarize, autocontrast and equalize.',
    ),
};

/** An entry of `spec.data.augment`: an object with exactly one key of `imageAugmentations`. */
export type ChosenAugmentation = z.infer<ReturnType<typeof oneOf<typeof imageAugmentations>>>;

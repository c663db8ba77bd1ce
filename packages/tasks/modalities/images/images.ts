// The image modality, with one file per sample.

import type { Modality } from '../modality.ts';
import { type Augmentation, augmentationOf } from './augmentation/augmentation.ts';
import { imageTransformer } from './augmentation/coordinate-transform.ts';
import { flipOutcomes } from './augmentation/flips.ts';
import { gridInput } from './grid-input.ts';
import { type ChosenAugmentation, type ImageInput, imageAugmentations, imageInputSchema } from './input-fields.ts';
import { imageProblems } from './input-problems.ts';
import { rescaledTwice } from './rescales-itself.ts';
import { resizingText } from './resizing-text.ts';
import {
  type DeclaredSettings,
  type ImageSettings,
  imageSettings,
  imageSizeOf,
  likelySettings,
  settingsText,
} from './settings.ts';
import { storedSettingsSchema } from './stored-settings.ts';
import { imageInput } from './to-input.ts';

export interface ImageTypes {
  readonly input: ImageInput;
  readonly augment: ChosenAugmentation;
  readonly settings: ImageSettings;
  readonly stated: DeclaredSettings;
  readonly augmentation: Augmentation;
}

export const imageModality: Modality<ImageTypes> = {
  noun: 'image',
  extensions: new Set('.jpg .jpeg .jpe .jfif .png .webp .gif .bmp .tif .tiff .avif .heic .heif .hif'.split(' ')),
  fields: { input: imageInputSchema, augment: imageAugmentations },
  problems: imageProblems,
  wantedShape({ size, height = size, width = size }) {
    return height === undefined || width === undefined ? undefined : [height, width, 3];
  },
  resolve({ input, augment }, model) {
    const settings = imageSettings(input, model);
    const rescaleWarning = rescaledTwice(model.graph, settings);
    return {
      settings,
      augment: augment.map(augmentationOf),
      warnings: rescaleWarning === null ? [] : [rescaleWarning],
    };
  },
  likely: (model) => (imageSizeOf(model.graph) ? likelySettings(model) : null),
  stored: storedSettingsSchema,
  describe: settingsText,
  resizing: resizingText,
  inputShape: ({ height, width }) => [height, width, 3],
  // Part of cache keys. Version 2 decodes correctly, or rejects, images that would otherwise be all black or white.
  rules: 'pictures 2',
  isCropped: ({ resize }) => resize === 'crop',
  toInput: imageInput,
  fewOutcomes: flipOutcomes,
  coordinateTransformer: ({ settings, augment }) => imageTransformer(settings, augment),
  gridInput,
  sizeOf: async (file) => (await import('./decoding/image-size.ts')).imageSize(file),
  async aspectRatioOf(bytes) {
    const size = await (await import('./decoding/image-size.ts')).imageSize(bytes);
    return size && size.width / size.height;
  },
  open: async (samples) => (await import('./open-reader.ts')).openImageReader(samples),
  openCheck: async () => (await import('./open-reader.ts')).imageCheck,
  warnings: async (set, samples) => (await import('./image-warnings.ts')).imageWarnings(set, samples),
  preview: async (row, settings) => (await import('./input-preview.ts')).inputPreview([row], settings),
  drawOverlays: async (...args) => (await import('./draw-annotations.ts')).drawAnnotations(...args),
  thumbnail: async (bytes: Uint8Array, _timeRange?, scale?) =>
    (await import('./thumbnail.ts')).imageThumbnail(bytes, scale),
  openFingerprints: async () => (await import('./fingerprint.ts')).imageFingerprints,
};

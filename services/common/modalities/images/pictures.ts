// The image modality, with one file per sample.

import type { Modality } from '../modality.ts';
import { type Augmentation, augmentationOf } from './augmentation/augmentation.ts';
import { flipOutcomes } from './augmentation/flips.ts';
import { picturePlacing } from './augmentation/placing.ts';
import { gridInput } from './grid-input.ts';
import {
  type ChosenAugmentation,
  type PictureInput,
  pictureAugmentations,
  pictureInputSchema,
} from './input-fields.ts';
import { pictureProblems } from './input-problems.ts';
import { rescaledTwice } from './rescales-itself.ts';
import { resizingText } from './resizing-text.ts';
import {
  likelySettings,
  type PictureSettings,
  pictureSettings,
  pictureSizeOf,
  type StatedSettings,
  settingsText,
} from './settings.ts';
import { storedSettingsSchema } from './stored-settings.ts';
import { pictureInput } from './to-input.ts';

export interface PictureKind {
  readonly input: PictureInput;
  readonly augment: ChosenAugmentation;
  readonly settings: PictureSettings;
  readonly stated: StatedSettings;
  readonly variation: Augmentation;
}

export const pictures: Modality<PictureKind> = {
  noun: 'image',
  extensions: new Set('.jpg .jpeg .jpe .jfif .png .webp .gif .bmp .tif .tiff .avif .heic .heif .hif'.split(' ')),
  fields: { input: pictureInputSchema, augment: pictureAugmentations },
  problems: pictureProblems,
  wantedShape({ size, height = size, width = size }) {
    return height === undefined || width === undefined ? undefined : [height, width, 3];
  },
  settle({ input, augment }, model) {
    const settings = pictureSettings(input, model);
    const twice = rescaledTwice(model.graph, settings);
    return { settings, augment: augment.map(augmentationOf), warnings: twice === null ? [] : [twice] };
  },
  likely: (model) => (pictureSizeOf(model.graph) ? likelySettings(model) : null),
  stored: storedSettingsSchema,
  describe: settingsText,
  resizing: resizingText,
  inputShape: ({ height, width }) => [height, width, 3],
  // Part of cache keys. Version 2 decodes correctly, or rejects, images that would otherwise be all black or white.
  rules: 'pictures 2',
  isCropped: ({ resize }) => resize === 'crop',
  toInput: pictureInput,
  fewOutcomes: flipOutcomes,
  placing: ({ settings, augment }) => picturePlacing(settings, augment),
  gridInput,
  sizeOf: async (file) => (await import('./decoding/picture-size.ts')).pictureSize(file),
  open: async (samples) => (await import('./open-reader.ts')).openPictureReader(samples),
  openCheck: async () => (await import('./open-reader.ts')).pictureCheck,
  warnings: async (set, samples) => (await import('./picture-warnings.ts')).pictureWarnings(set, samples),
  picture: async (row, settings) => (await import('./row-picture.ts')).rowPicture([row], settings),
  drawn: async (...asked) => (await import('./draw-regions.ts')).drawnPicture(...asked),
  thumbnail: async (bytes: Uint8Array) => (await import('./thumbnail.ts')).pictureThumbnail(bytes),
  openFingerprints: async () => (await import('./fingerprint.ts')).pictureFingerprints,
};

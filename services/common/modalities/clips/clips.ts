// The clip modality. A clip is a video or a time range of one.

import { z } from 'zod';
import { augmentationOf } from '../images/augmentation/augmentation.ts';
import { flipOutcomes } from '../images/augmentation/flips.ts';
import { pictureProblems } from '../images/input-problems.ts';
import { rescaledTwice } from '../images/rescales-itself.ts';
import { likelySettings, type StatedSettings } from '../images/settings.ts';
import { storedSettingsSchema } from '../images/stored-settings.ts';
import type { Modality } from '../modality.ts';
import type { ClipVariation } from './augment-clip.ts';
import { type ChosenVariation, type ClipInput, clipAugmentations, clipInputSchema } from './input-fields.ts';
import { type ClipSettings, clipRules, clipSettings, clipSettingsText, clipSizeOf, usual } from './settings.ts';
import { clipInput } from './to-input.ts';
import { videoOfClip } from './video-of-clip.ts';

export interface ClipKind {
  readonly input: ClipInput;
  readonly augment: ChosenVariation;
  readonly settings: ClipSettings;
  readonly stated: StatedSettings & Partial<ClipSettings>;
  readonly variation: ClipVariation;
}

export const clips = {
  noun: 'clip',
  extensions: new Set('.mp4 .m4v .mov .avi .mkv .webm .mpg .mpeg .ts .mts .wmv .flv .ogv .3gp'.split(' ')),
  hasStretches: true,
  opensFiles: true,
  async secondsOf(file) {
    const seconds = await (await import('./clip-decoding.ts')).videoFileSeconds(file);
    return typeof seconds === 'number' ? seconds : null;
  },
  sourceOf: videoOfClip,
  fields: { input: clipInputSchema, augment: clipAugmentations },
  problems: pictureProblems,
  wantedShape({ frames = usual.frames, size, height = size, width = size }) {
    return height === undefined || width === undefined ? undefined : [frames, height, width, 3];
  },
  settle({ input, augment }, model) {
    const settings = clipSettings(input, model);
    const twice = rescaledTwice(model.graph, settings);
    return {
      settings,
      augment: augment.map((one) => (one.moment ? { kind: 'moment' } : augmentationOf(one))),
      warnings: twice === null ? [] : [twice],
    };
  },
  likely: (model) => (clipSizeOf(model.graph)?.frames === undefined ? null : likelySettings(model)),
  stored: storedSettingsSchema.extend({ frames: z.int().positive(), framesPerSecond: z.number().positive() }),
  describe: clipSettingsText,
  resizing: () => 'Frames are resized with antialiased bicubic interpolation (ffmpeg `scale` with `flags=bicubic`).',
  inputShape: ({ frames, height, width }) => [frames, height, width, 3],
  rules: clipRules,
  isCropped: ({ resize }) => resize === 'crop',
  toInput: clipInput,
  fewOutcomes: flipOutcomes,
  open: async (samples) => (await import('./open-reader.ts')).openClipReader(samples),
  openCheck: async (input) => (await import('./open-reader.ts')).clipCheck(input),
  warnings: async (...about) => (await import('./looks.ts')).clipWarnings(...about),
  thumbnail: async (...sample) => (await import('./looks.ts')).clipThumbnail(...sample),
  picture: async (row, settings) => (await import('./looks.ts')).framesOfRow(row, settings),
  openFingerprints: async () => (await import('./looks.ts')).clipFingerprints,
} satisfies Modality<ClipKind>;

// The modality for long, untrimmed videos with temporal annotations. A frozen backbone processes consecutive clips
// (windows); a sample is a chunk of a video with a fixed number of windows.

import { identityAffine } from '@thaw/common/labels/affine.ts';
import { z } from 'zod';
import { type ClipTypes, clipModality } from '../clips/clips.ts';
import { frameResizing } from '../clips/frame-size.ts';
import { clipInputSchema } from '../clips/input-fields.ts';
import type { CenterSampling } from '../clips/sampling.ts';
import { clipDefaults } from '../clips/settings.ts';
import type { ImageSettings } from '../images/settings.ts';
import { storedSettingsSchema } from '../images/stored-settings.ts';
import type { Modality } from '../modality.ts';

/** The default number of windows per sample. */
const defaultWindows = 32;
const windowsMax = 1024;

const videoInputSchema = clipInputSchema
  .omit({ sampling: true, segments: true })
  .extend({
    windows: z
      .int()
      .min(2)
      .max(windowsMax)
      .optional()
      .describe(
        'Long videos only: temporal context of the head, as a number of consecutive clips (windows). ' +
          `The frozen backbone processes each clip separately, once. Default: ${defaultWindows}.`,
      ),
  })
  .describe('Long videos are split into consecutive clips.');

export interface VideoSettings extends ImageSettings, CenterSampling {
  readonly frames: number;
  readonly windows: number;
}

export interface VideoTypes extends ClipTypes {
  readonly input: z.infer<typeof videoInputSchema>;
  readonly settings: VideoSettings;
}

export const videoModality: Modality<VideoTypes> = {
  ...clipModality,
  noun: 'video',
  fields: { input: videoInputSchema, augment: clipModality.fields.augment },
  resolve(spec, model) {
    const { settings: clip, ...resolved } = clipModality.resolve(spec, model);
    // Windows have a fixed rate, whatever the sampling of a trained backbone.
    const {
      sampling: _sampling,
      segments: _segments,
      framesPerSecond = clipDefaults.framesPerSecond,
      ...settings
    } = clip;
    return { ...resolved, settings: { ...settings, framesPerSecond, windows: spec.input.windows ?? defaultWindows } };
  },
  stored: storedSettingsSchema.extend({
    frames: z.int().positive(),
    framesPerSecond: z.number().positive(),
    windows: z.int().positive(),
  }),
  describe(settings) {
    const windowText = clipModality.describe(settings);
    return 'windows' in settings ? `${settings.windows} windows, each ${windowText}` : windowText;
  },
  resizing: () => frameResizing,
  windows({ windows: count, ...settings }) {
    return { count, seconds: settings.frames / settings.framesPerSecond, settings };
  },
  // Spatial transforms do not move action segments.
  coordinateTransformer: () => (size) => ({ ...size, map: identityAffine }),
};

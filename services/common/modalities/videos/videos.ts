// The modality for long, untrimmed videos with temporal annotations. A frozen backbone processes consecutive clips
// (windows); a sample is a chunk of a video with a fixed number of windows.

import { z } from 'zod';
import { type ClipKind, clips } from '../clips/clips.ts';
import { clipInputSchema } from '../clips/input-fields.ts';
import type { ClipSettings } from '../clips/settings.ts';
import { storedSettingsSchema } from '../images/stored-settings.ts';
import type { Modality } from '../modality.ts';
import { unmovedPlaces } from '../placement.ts';

/** The default number of windows per sample. */
const usualWindows = 32;
const windowsMax = 1024;

const videoInputSchema = clipInputSchema
  .extend({
    windows: z
      .int()
      .min(2)
      .max(windowsMax)
      .optional()
      .describe(
        'Long videos only: temporal context of the head, as a number of consecutive clips (windows). ' +
          `The frozen backbone processes each clip separately, once. Default: ${usualWindows}.`,
      ),
  })
  .describe('Long videos are split into consecutive clips.');

export interface VideoSettings extends ClipSettings {
  readonly windows: number;
}

export interface VideoKind extends ClipKind {
  readonly input: z.infer<typeof videoInputSchema>;
  readonly settings: VideoSettings;
}

export const videos: Modality<VideoKind> = {
  ...clips,
  noun: 'video',
  fields: { input: videoInputSchema, augment: clips.fields.augment },
  settle(said, model) {
    const { settings, ...settled } = clips.settle(said, model);
    return { ...settled, settings: { ...settings, windows: said.input.windows ?? usualWindows } };
  },
  stored: storedSettingsSchema.extend({
    frames: z.int().positive(),
    framesPerSecond: z.number().positive(),
    windows: z.int().positive(),
  }),
  describe(settings) {
    const ofWindow = clips.describe(settings);
    return 'windows' in settings ? `${settings.windows} windows, each ${ofWindow}` : ofWindow;
  },
  windows({ windows: count, ...settings }) {
    return { count, seconds: settings.frames / settings.framesPerSecond, settings };
  },
  // Spatial transforms do not move action segments.
  placing: () => (size) => ({ ...size, map: unmovedPlaces }),
};

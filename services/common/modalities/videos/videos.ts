// The modality of long videos. A frozen network sees them in windows, which are clips that follow each other; a sample
// is a part of a video with so many windows. What is labelled has places in time.

import { z } from 'zod';
import { type ClipKind, clips } from '../clips/clips.ts';
import { clipInputSchema } from '../clips/input-fields.ts';
import type { ClipSettings } from '../clips/settings.ts';
import { storedSettingsSchema } from '../images/stored-settings.ts';
import type { Modality } from '../modality.ts';
import { unmovedPlaces } from '../placement.ts';

/** Windows in a sample where the job does not say: two minutes at the four frames a second of V-JEPA 2. */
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
        'Of long videos: how many clips that follow each other the head sees at once. Each goes through the frozen ' +
          `network by itself, once. Default: ${usualWindows}.`,
      ),
  })
  .describe('Long videos are seen as clips that follow each other.');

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
  // Nothing that is done to a picture moves a moment.
  placing: () => (size) => ({ ...size, map: unmovedPlaces }),
};

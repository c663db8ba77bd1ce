// Settings by which clips become numbers: a clip is as many pictures as its network takes, at a rate of their own; each
// is prepared as a picture is.

import { ThawError } from '../../errors/thaw-error.ts';
import type { Graph } from '../../model/graph.ts';
import { inputShapeOf } from '../../model/grid.ts';
import { type PictureSettings, preparation, type StatedSettings, settingsText } from '../images/settings.ts';
import type { ModelFacts } from '../modality.ts';
import type { ClipInput } from './input-fields.ts';

/**
 * Version of the rules by which videos become clips. Another text makes everything that was cached under earlier rules
 * unused. 2: pictures are those of the wanted moment in every container, the film's and no cover's, and in sRGB.
 */
export const clipRules = 'clips 2';

export interface ClipSettings extends PictureSettings {
  readonly frames: number;
  /** Frames that are taken in a second, whatever the video has. */
  readonly framesPerSecond: number;
}

/**
 * Settings where neither job nor model says any: what action recognition usually takes, every second frame of a video
 * of 25.
 */
export const usual = { frames: 16, framesPerSecond: 12.5 } as const;

/**
 * Settles the settings. Throws ModelInvalid where the model takes no pictures, or JobInvalid where nobody says how it
 * wants them.
 */
export function clipSettings(
  { frames, framesPerSecond, ...input }: ClipInput,
  model: ModelFacts<StatedSettings & Partial<ClipSettings>>,
): ClipSettings {
  const made = clipSizeOf(model.graph);
  if (!made) {
    const expected = 'expected [frames, height, width, 3], or [height, width, 3] of a network for pictures';
    const found = `the model takes an input of shape [${inputShapeOf(model.graph)}]`;
    throw new ThawError('ModelInvalid', `spec.model.source: ${found}; ${expected}`);
  }
  return {
    ...preparation(input, model, made),
    frames: frames ?? made.frames ?? model.stated?.frames ?? usual.frames,
    framesPerSecond: framesPerSecond ?? model.stated?.framesPerSecond ?? usual.framesPerSecond,
  };
}

/** The settings in words. */
export function clipSettingsText(settings: ClipSettings | StatedSettings): string {
  if (!('frames' in settings)) return settingsText(settings);
  const { frames, framesPerSecond } = settings;
  return `${frames} frames at ${framesPerSecond} a second, ${settingsText(settings)}`;
}

/**
 * The size that the model was made for; a model for pictures leaves the number of frames open. Null where it takes
 * neither clips nor pictures.
 */
export function clipSizeOf(
  graph: Graph,
): (Pick<ClipSettings, 'height' | 'width'> & { readonly frames?: number }) | null {
  const shape = inputShapeOf(graph);
  const [channels, width, height, frames] = shape.toReversed();
  if (!height || !width || channels !== 3 || shape.length > 4) return null;
  return { height, width, ...(frames !== undefined && { frames }) };
}

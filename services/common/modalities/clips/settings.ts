// Preprocessing settings for clips: the frame count, the sampling rate, and the image settings applied to each frame.

import { ThawError } from '../../errors/thaw-error.ts';
import type { Graph } from '../../model/graph.ts';
import { inputShapeOf } from '../../model/grid.ts';
import { type PictureSettings, preparation, type StatedSettings, settingsText } from '../images/settings.ts';
import type { ModelFacts } from '../modality.ts';
import type { ClipInput } from './input-fields.ts';

/**
 * Version of the clip decoding rules. It is part of cache keys, so changing the string invalidates cached clips.
 * Version 2 seeks accurately in every container, ignores cover art and converts to sRGB.
 */
export const clipRules = 'clips 2';

export interface ClipSettings extends PictureSettings {
  readonly frames: number;
  /** Frame sampling rate, independent of the video's own frame rate. */
  readonly framesPerSecond: number;
}

/**
 * Defaults if neither the job nor the model sets a value. They are common in action recognition: every second frame at
 * 25 fps.
 */
export const usual = { frames: 16, framesPerSecond: 12.5 } as const;

/**
 * Resolves the settings. Throws ModelInvalid if the model takes neither clips nor images, or JobInvalid if its
 * preprocessing is unknown.
 */
export function clipSettings(
  { frames, framesPerSecond, ...input }: ClipInput,
  model: ModelFacts<StatedSettings & Partial<ClipSettings>>,
): ClipSettings {
  const made = clipSizeOf(model.graph);
  if (!made) {
    const expected = 'expected [frames, height, width, 3], or [height, width, 3] for an image model';
    const found = `the model takes an input of shape [${inputShapeOf(model.graph)}]`;
    throw new ThawError('ModelInvalid', `spec.model.source: ${found}; ${expected}`);
  }
  return {
    ...preparation(input, model, made),
    frames: frames ?? made.frames ?? model.stated?.frames ?? usual.frames,
    framesPerSecond: framesPerSecond ?? model.stated?.framesPerSecond ?? usual.framesPerSecond,
  };
}

/** Formats the settings for display. */
export function clipSettingsText(settings: ClipSettings | StatedSettings): string {
  if (!('frames' in settings)) return settingsText(settings);
  const { frames, framesPerSecond } = settings;
  return `${frames} frames at ${framesPerSecond} fps, ${settingsText(settings)}`;
}

/**
 * Returns the model's native input size, without `frames` for an image model. Returns null if the model takes neither
 * clips nor images.
 */
export function clipSizeOf(
  graph: Graph,
): (Pick<ClipSettings, 'height' | 'width'> & { readonly frames?: number }) | null {
  const shape = inputShapeOf(graph);
  const [channels, width, height, frames] = shape.toReversed();
  if (!height || !width || channels !== 3 || shape.length > 4) return null;
  return { height, width, ...(frames !== undefined && { frames }) };
}

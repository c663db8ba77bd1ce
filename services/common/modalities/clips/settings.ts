// Preprocessing settings for clips: the frame count, the sampling rate, and the image settings applied to each frame.

import { ThawError } from '../../errors/thaw-error.ts';
import type { Graph } from '../../model/graph.ts';
import { inputShapeOf } from '../../model/grid.ts';
import { type DeclaredSettings, type ImageSettings, resolvePreprocessing, settingsText } from '../images/settings.ts';
import type { ModelFacts } from '../modality.ts';
import type { ClipInput } from './input-fields.ts';

/**
 * Version of the clip decoding rules. It is part of cache keys, so changing the string invalidates cached clips.
 * Version 2 seeks accurately in every container, ignores cover art and converts to sRGB.
 */
export const clipRules = 'clips 2';

export interface ClipSettings extends ImageSettings {
  readonly frames: number;
  /** Frame sampling rate, independent of the video's own frame rate. */
  readonly framesPerSecond: number;
}

/**
 * Defaults if neither the job nor the model sets a value. They are common in action recognition: every second frame at
 * 25 fps.
 */
export const clipDefaults = { frames: 16, framesPerSecond: 12.5 } as const;

/**
 * Resolves the settings. Throws ModelInvalid if the model takes neither clips nor images, or JobInvalid if its
 * preprocessing is unknown.
 */
export function clipSettings(
  { frames, framesPerSecond, ...input }: ClipInput,
  model: ModelFacts<DeclaredSettings & Partial<ClipSettings>>,
): ClipSettings {
  const nativeSize = clipSizeOf(model.graph);
  if (!nativeSize) {
    const expected = 'expected [frames, height, width, 3], or [height, width, 3] for an image model';
    const found = `the model takes an input of shape [${inputShapeOf(model.graph)}]`;
    throw new ThawError('ModelInvalid', `spec.model.source: ${found}; ${expected}`);
  }
  return {
    ...resolvePreprocessing(input, model, nativeSize),
    frames: frames ?? nativeSize.frames ?? model.stated?.frames ?? clipDefaults.frames,
    framesPerSecond: framesPerSecond ?? model.stated?.framesPerSecond ?? clipDefaults.framesPerSecond,
  };
}

/** Formats the settings for display. */
export function clipSettingsText(settings: ClipSettings | DeclaredSettings): string {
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

// Converts clips from bytes to normalized floats, treating each frame as an image.

import { pixelInput } from '../images/to-input.ts';
import type { ToInput } from '../modality.ts';
import type { ClipSettings } from './settings.ts';

/** Builds the model's input from samples of [frames, height, width, 3] RGB bytes. */
export function clipInput(settings: ClipSettings): ToInput {
  return pixelInput(settings, [settings.frames, settings.height, settings.width, 3]);
}

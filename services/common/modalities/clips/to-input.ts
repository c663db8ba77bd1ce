// Converts clips from bytes to normalized floats, treating each frame as an image.

import { pixelNormalizer } from '../images/to-input.ts';
import type { ToInput } from '../modality.ts';
import type { ClipSettings } from './settings.ts';

/** Builds the model's input from samples of [frames, height, width, 3] RGB bytes. */
export function clipInput(settings: ClipSettings): ToInput {
  const { frames, height, width } = settings;
  const floatsOf = pixelNormalizer(settings);
  return (ops, rows) => {
    const shape = [rows.length / (frames * height * width * 3), frames, height, width, 3] as const;
    return ops.tensor5d(floatsOf(rows), [...shape]);
  };
}

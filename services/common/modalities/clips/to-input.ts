// Turns the bytes of clips into floats, frame by frame as for pictures.

import { pixelValues } from '../images/to-input.ts';
import type { ToInput } from '../modality.ts';
import type { ClipSettings } from './settings.ts';

/** Makes a network's input from rows of [frames, height, width, 3] rgb bytes. */
export function clipInput(settings: ClipSettings): ToInput {
  const { frames, height, width } = settings;
  const floatsOf = pixelValues(settings);
  return (ops, rows) => {
    const shape = [rows.length / (frames * height * width * 3), frames, height, width, 3] as const;
    return ops.tensor5d(floatsOf(rows), [...shape]);
  };
}

// Chooses the input of networks that answer at places of a picture, where a job leaves it open: larger than what
// classifiers were made for, of the shape that most pictures have, and with the whole picture, because a crop would cut
// away what is to be found.

import type { SampleSize } from '../placement.ts';
import type { PictureInput } from './input-fields.ts';

const [longer, shorter] = [448, 336] as const;
/**
 * Smallest ratio of the sides that gives an oblong input: halfway between 1 and 4 : 3. Pictures nearer to a square get
 * a square.
 */
const aspectMin = 7 / 6;

export function gridInput(said: PictureInput, sizes: Iterable<SampleSize>): PictureInput {
  const input = { resize: 'squash', ...said } as const;
  if (said.size !== undefined || said.height !== undefined) return input;
  const aspects = Array.from(sizes, ({ width, height }) => width / height).sort((a, b) => a - b);
  const usual = aspects[Math.floor(aspects.length / 2)] ?? 1;
  if (usual >= aspectMin) return { ...input, width: longer, height: shorter };
  return usual <= 1 / aspectMin ? { ...input, width: shorter, height: longer } : { ...input, size: longer };
}

// Chooses the default input for dense prediction tasks. It is larger than a classifier's input, follows the dataset's
// median aspect ratio, and is not cropped, because a crop could remove objects.

import type { SampleSize } from '@thaw/common/labels/affine.ts';
import type { ImageInput } from './input-fields.ts';

const [longer, shorter] = [448, 336] as const;
/** Minimum aspect ratio for a rectangular input, halfway between 1:1 and 4:3. Below it the input is square. */
const aspectMin = 7 / 6;

export function gridInput(requested: ImageInput, sizes: Iterable<SampleSize>): ImageInput {
  const input = { resize: 'squash', ...requested } as const;
  if (requested.size !== undefined || requested.height !== undefined) return input;
  const aspects = Array.from(sizes, ({ width, height }) => width / height).sort((a, b) => a - b);
  const median = aspects[Math.floor(aspects.length / 2)] ?? 1;
  if (median >= aspectMin) return { ...input, width: longer, height: shorter };
  return median <= 1 / aspectMin ? { ...input, width: shorter, height: longer } : { ...input, size: longer };
}

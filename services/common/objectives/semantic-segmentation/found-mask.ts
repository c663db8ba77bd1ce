// Decodes a segmentation output to a mask at the original image resolution.

import type { Regions } from '../../data/regions.ts';
import { movedMask } from '../../modalities/moved-labels.ts';
import { inverse } from '../../modalities/placement.ts';
import { gridOf } from '../grid-of.ts';
import type { Seen } from '../objective.ts';
import { enlarged } from './enlarge.ts';

/** Returns the class of each pixel, or the ignore index for pixels that were cropped away. */
export function foundMask(probabilities: Float32Array, { placement, outputs: classes, grid, size }: Seen): Regions {
  const row = { width: placement.width, height: placement.height };
  const found = enlarged(probabilities, { ...gridOf(grid), classes }, row);
  const mask = movedMask({ kind: 'mask', ...row, classes: found }, { ...size, map: inverse(placement.map) });
  return { kind: 'mask', ...size, mask };
}

// Turns a network's answer for a picture into a class for each of the picture's own pixels.

import type { Regions } from '../../data/regions.ts';
import { movedMask } from '../../modalities/moved-labels.ts';
import { inverse } from '../../modalities/placement.ts';
import { gridOf } from '../grid-of.ts';
import type { Seen } from '../objective.ts';
import { enlarged } from './enlarge.ts';

/** The class of each pixel; `unlabelled` where a crop has cut the picture away. */
export function foundMask(probabilities: Float32Array, { placement, outputs: classes, grid, size }: Seen): Regions {
  const row = { width: placement.width, height: placement.height };
  const found = enlarged(probabilities, { ...gridOf(grid), classes }, row);
  const mask = movedMask({ kind: 'mask', ...row, classes: found }, { ...size, map: inverse(placement.map) });
  return { kind: 'mask', ...size, mask };
}

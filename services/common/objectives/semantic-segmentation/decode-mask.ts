// Decodes a segmentation output to a mask at the original image resolution.

import { inverse } from '../../labels/affine.ts';
import type { Annotations } from '../../labels/annotations.ts';
import { transformMask } from '../../labels/transform-annotations.ts';
import { gridOf } from '../grid-of.ts';
import type { PredictionContext } from '../objective.ts';
import { upsampledArgmax } from './upsample.ts';

/** Returns the class of each pixel, or the ignore index for pixels that were cropped away. */
export function decodeMask(
  probabilities: Float32Array,
  { placement, outputs: classes, grid, size }: PredictionContext,
): Annotations {
  const inputSize = { width: placement.width, height: placement.height };
  const found = upsampledArgmax(probabilities, { ...gridOf(grid), classes }, inputSize);
  const mask = transformMask({ kind: 'mask', ...inputSize, classes: found }, { ...size, map: inverse(placement.map) });
  return { kind: 'mask', ...size, mask };
}

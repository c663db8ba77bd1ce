// Selects the decoder for an object detector's output.

import type { GridSize } from '@thaw/graph/output-spec.ts';
import { type DetectedObject, decodeObjects } from './fcos.ts';
import { decodeQueries } from './set-prediction/queries.ts';

/** Returns normalized boxes in descending confidence. `isClassAgnostic` selects the NMS; object queries need none. */
export function decodeDetections(output: Float32Array, grid: GridSize, isClassAgnostic = false): DetectedObject[] {
  return grid.decoding === 'queries' ? decodeQueries(output, grid.width) : decodeObjects(output, grid, isClassAgnostic);
}

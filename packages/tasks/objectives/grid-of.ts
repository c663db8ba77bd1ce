// Requires a spatial output grid for dense prediction tasks.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { GridSize } from '@thaw/graph/output-spec.ts';

/** Returns the grid. Throws HeadMismatch if the model has none. */
export function gridOf(grid: GridSize | undefined): GridSize {
  if (grid) return grid;
  const found = 'found an output without height and width';
  throw new ThawError('HeadMismatch', `spec.model.head: ${found}; expected a head that preserves them`);
}

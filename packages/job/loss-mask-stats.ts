// Statistics of a dataset's loss masks, for objectives that compute the loss on only some token positions.

import { type DataManifest, splitNames } from '@thaw/common/data/manifest.ts';
import { unpackAnnotations } from '@thaw/common/labels/annotations.ts';
import type { TaskName } from '@thaw/common/task-names.ts';
import { objectiveOf } from '@thaw/tasks/tasks.ts';

export interface LossMaskStats {
  /** Mean loss weight of a training sample. */
  readonly usualWeight: number;
  /** Maximum number of positions in one sample for which the objective needs logits. */
  readonly lossPositionsMax: number;
}

/** Returns null for objectives without a loss mask. */
export function lossMaskStats(task: TaskName, { sets }: Pick<DataManifest, 'sets'>): LossMaskStats | null {
  const { weightOf, lossPositions } = objectiveOf(task).learning;
  if (!weightOf || !lossPositions) return null;
  let [weight, lossPositionsMax] = [0, 1];
  for (const set of splitNames) {
    for (const regions of sets[set].regions ?? []) {
      const found = unpackAnnotations(regions);
      if (found.kind !== 'mask') continue;
      if (set === 'train') weight += weightOf(found.mask);
      lossPositionsMax = Math.max(lossPositionsMax, lossPositions(found.mask).length);
    }
  }
  return { usualWeight: weight / sets.train.ids.length, lossPositionsMax };
}

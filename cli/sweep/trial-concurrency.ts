// How many trials a machine can train at the same time.

import { availableMemory } from '@thaw/common/system/available-memory.ts';
import { usableCpuCores } from '@thaw/common/system/cpu-cores.ts';
import { foldField } from '@thaw/job/fold.ts';
import { trainerSlotsIn } from '@thaw/plan/trainer-needs.ts';
import type { SweepShape } from '@thaw/sweep/cost.ts';

/**
 * Folds train sequentially, each using the whole machine, because later folds reuse the first fold's features.
 * `trainers` overrides the number of trainers per trial.
 */
export function trialConcurrency(
  { needs, order }: Pick<SweepShape, 'needs' | 'order'>,
  trainers = needs?.trainers ?? 1,
): number {
  if (!needs || order.includes(foldField)) return 1;
  const slots = trainerSlotsIn(availableMemory(), needs, Math.floor(usableCpuCores() / needs.processors));
  return Math.max(1, Math.floor(slots / trainers));
}

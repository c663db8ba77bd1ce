// Computes the number of steps in epochs and stages, independently of the number of trainers.

import type { ResolvedStage } from './resolved-stage.ts';

/** Steps per epoch. An epoch ends when the largest shard is exhausted. */
export function stepsPerEpoch(shardSizes: readonly number[], microBatch: number): number {
  return Math.ceil(Math.max(...shardSizes) / microBatch);
}

/** Upper bound on a stage's steps: a plateau may end it earlier. */
export function stageStepsMax({ length }: Pick<ResolvedStage, 'length'>, perEpoch: number): number {
  return length.kind === 'steps' ? length.steps : length.epochs * perEpoch;
}

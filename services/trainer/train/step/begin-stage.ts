// The measurements that precede a stage's first step.

import { standardizationOf } from '@thaw/common/model/standardization.ts';
import type { StageRuntime, Stages } from '../stage/stage-runtime.ts';
import { type AdaptWork, adaptStatistics } from './adapt-statistics.ts';
import { measureFeatures } from './feature-statistics.ts';

/** Returns the runtime to train with. Repeating this after an interruption gives the same values. */
export async function beginStage(work: AdaptWork, stages: Stages): Promise<StageRuntime> {
  const { context, directive, runtime } = work;
  if (runtime.statistics.adapted.length > 0) return stages.adapt(await adaptStatistics(work));
  const layer = directive.stage === 0 && standardizationOf(context.graph);
  if (layer) stages.standardize(await measureFeatures(work, layer));
  return runtime;
}

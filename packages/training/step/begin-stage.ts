// The measurements that precede a stage's first step.

import { standardizationOf } from '@thaw/graph/standardization.ts';
import type { Stages } from '../stage/stage-runtime.ts';
import { type AdaptWork, adaptStatistics } from './adapt-statistics.ts';
import { measureFeatures } from './feature-statistics.ts';

/** Changes the state, and may reopen the stage. Repeating this after an interruption gives the same values. */
export async function beginStage(work: AdaptWork, stages: Stages): Promise<void> {
  const { context, directive, runtime } = work;
  const layer = directive.stage === 0 && standardizationOf(context.graph);
  if (runtime.statistics.adapted.length > 0) stages.adapt(await adaptStatistics(work));
  else if (layer) stages.standardize(await measureFeatures(work, layer));
}

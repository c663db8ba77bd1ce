// Selects the objective that interprets a split's totals: the job's own, or the pretrained classifier's for the
// previous task.

import type { JobPlan } from '@thaw/common/job/job-plan.ts';
import { oneClass } from '@thaw/common/objectives/classification/one-class.ts';
import type { Objective, Outputs } from '@thaw/common/objectives/objective.ts';
import { unscaled } from '@thaw/common/objectives/objective.ts';
import { objectiveOf } from '@thaw/common/tasks.ts';
import type { EvaluatedSet } from '../state/state.ts';

export interface EvaluatedNetwork extends Outputs {
  readonly objective: Objective;
}

export function evaluatedNetwork(plan: JobPlan, set: EvaluatedSet): EvaluatedNetwork {
  const { task = 'imageClassification', classes, scale = unscaled, retention } = plan;
  if (set === 'retention') return { objective: oneClass, outputs: retention?.classes ?? 0, scale: unscaled };
  return { objective: objectiveOf(task), outputs: classes, scale };
}

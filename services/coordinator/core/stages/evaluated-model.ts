// Selects the objective that interprets a split's totals: the job's own, or the pretrained classifier's for the
// previous task.

import { type OutputSpec, unscaled } from '@thaw/graph/output-spec.ts';
import type { JobPlan } from '@thaw/job/job-plan.ts';
import { classification } from '@thaw/tasks/objectives/classification/classification.ts';
import type { Objective } from '@thaw/tasks/objectives/objective.ts';
import { objectiveOf } from '@thaw/tasks/tasks.ts';
import type { EvaluatedSplit } from '../state/state.ts';

export interface EvaluatedModel extends OutputSpec {
  readonly objective: Objective;
}

export function evaluatedModel(plan: JobPlan, set: EvaluatedSplit): EvaluatedModel {
  const { task, classes, scale = unscaled, retention } = plan;
  if (set === 'retention') return { objective: classification, outputs: retention?.classes ?? 0, scale: unscaled };
  return { objective: objectiveOf(task), outputs: classes, scale };
}

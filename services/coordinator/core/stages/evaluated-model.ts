// Selects the objective that interprets a split's totals: the job's own, or the pretrained classifier's for the
// previous task.

import type { JobPlan } from '@thaw/common/job/job-plan.ts';
import { type OutputSpec, unscaled } from '@thaw/common/model/output-spec.ts';
import { classification } from '@thaw/common/objectives/classification/classification.ts';
import type { Objective } from '@thaw/common/objectives/objective.ts';
import { objectiveOf } from '@thaw/common/tasks.ts';
import type { EvaluatedSplit } from '../state/state.ts';

export interface EvaluatedModel extends OutputSpec {
  readonly objective: Objective;
}

export function evaluatedModel(plan: JobPlan, set: EvaluatedSplit): EvaluatedModel {
  const { task = 'imageClassification', classes, scale = unscaled, retention } = plan;
  if (set === 'retention') return { objective: classification, outputs: retention?.classes ?? 0, scale: unscaled };
  return { objective: objectiveOf(task), outputs: classes, scale };
}

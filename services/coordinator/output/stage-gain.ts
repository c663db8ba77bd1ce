// Computes each stage's gain for the report and the Prometheus metrics. All stages of a job use one metric. Pure.

import type { StageGain } from '@thaw/results/report.ts';
import { objectiveOf } from '@thaw/tasks/tasks.ts';
import type { StageRecord } from '../core/state/stage-record.ts';
import type { JobState } from '../core/state/state.ts';

/** Returns null until the stage has a validated epoch. */
export function stageGain({ plan, stages }: JobState, stage: StageRecord): StageGain | null {
  const { metrics } = objectiveOf(plan.task);
  const candidates = [...plan.stages.map(({ metric }) => metric), ...Object.keys(metrics)];
  const metric = candidates.find((name) => name !== 'loss') ?? 'loss';
  const value = bestValue(stage, metric);
  if (value === undefined) return null;
  const accepted = stages.findLast((earlier) => earlier.stage < stage.stage && !earlier.rolledBack);
  // A stage with a sample limit has validated fewer samples. The stage after it has measured the same weights on all.
  const start = plan.stages[stage.stage]?.isFallback ? stages[stage.stage - 1]?.start : stage.start;
  const before = start?.[metric] ?? (accepted && bestValue(accepted, metric));
  return { metric, value, change: before === undefined ? null : value - before };
}

function bestValue({ epochs, best }: StageRecord, metric: string): number | undefined {
  return epochs.find(({ epoch }) => epoch === best?.epoch)?.validation?.[metric];
}

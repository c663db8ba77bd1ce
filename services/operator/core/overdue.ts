// Timeout for the checkpoint that precedes the removal of a job's pods, measured from a condition's lastTransitionTime.

import { type ConditionType, conditionOf } from '@thaw/cluster/fine-tune-job.ts';
import type { Facts } from './facts.ts';

/** Seconds to wait for the checkpoint before removing the pods anyway. */
export const checkpointSecondsMax = 60;

/** Whether the condition has had this reason for longer than the checkpoint timeout. */
export function isOverdue({ job, now }: Facts, type: ConditionType, reason: string): boolean {
  const condition = conditionOf(job, type);
  if (condition?.reason !== reason) return false;
  return now - new Date(condition.lastTransitionTime).getTime() >= checkpointSecondsMax * 1000;
}

// Replaces the plan's estimates once the job has a head: from its search, from a cached stage or from an earlier run.

import type { HeadCandidate } from '@thaw/graph/head-search/candidates.ts';
import type { RunEstimates } from '@thaw/job/job-plan.ts';
import { record } from '../state/event-log.ts';
import { isDone, type JobState } from '../state/state.ts';

export function replanned(state: JobState, now: number, estimate: (head: HeadCandidate) => RunEstimates): JobState {
  const { head, plan } = state;
  if (!head || plan.isReplanned || isDone(state)) return state;
  const next: JobState = { ...state, plan: { ...plan, ...estimate(head), isReplanned: true } };
  const { costNote } = next.plan;
  const isNews = costNote && costNote !== plan.costNote && state.cursor.stage === 0;
  return isNews ? record(next, now, { kind: 'jobReplanned', costNote }) : next;
}

// Excludes the downtime between a stop and a resume from reported durations.

import type { JobState } from '../state/state.ts';

/** Shifts the start times of the job and the current stage and epoch forward by the downtime. */
export function withoutDowntime(state: JobState, now: number): JobState {
  const { at } = state.resumed;
  if (!at) return state;
  const pause = Math.max(0, now - at.stoppedAt);
  const { cursor, stages, startedAt } = state;
  return {
    ...state,
    startedAt: startedAt + pause,
    cursor: { ...cursor, epochStartedAt: cursor.epochStartedAt + pause },
    stages: stages.map((stage) => (stage.endedAt === null ? { ...stage, startedAt: stage.startedAt + pause } : stage)),
  };
}

// A pure reducer that applies the coordinator's updates to the view state and returns the new history lines.

import type { JobProgress__Output } from '@thaw/proto/gen/thaw/v1/JobProgress.ts';
import type { JobStatus__Output } from '@thaw/proto/gen/thaw/v1/JobStatus.ts';
import type { JobUpdate__Output } from '@thaw/proto/gen/thaw/v1/JobUpdate.ts';
import { newEvents } from '@thaw/results/job-event.ts';
import { addEvent, copySummary } from '@thaw/results/run-summary.ts';
import { type HistoryEntry, headingOf, historyOf } from './history.ts';
import type { ViewState } from './view-state.ts';

/** How many losses are kept: as many as a sparkline can show at most. */
export const lossesMax = 200;

/** The next state, and the lines that this update adds to the history. */
export function foldUpdate(
  state: ViewState,
  update: JobUpdate__Output,
): { readonly state: ViewState; readonly history: readonly HistoryEntry[] } {
  const history: HistoryEntry[] = [];
  const events = newEvents(update.events, state.sequence);
  let next = events.length > 0 ? copySummary(state) : state;
  for (const { event } of events) {
    addEvent(next, event);
    next = { ...next, sequence: event.sequence };
    if (event.kind === 'epochEvaluated' && event.stage !== next.headedStage) {
      history.push(headingOf(event, next));
      next = { ...next, headedStage: event.stage };
    }
    const entry = historyOf(event, next);
    if (entry) history.push(entry);
  }
  return { state: update.status ? foldStatus(next, update.status) : next, history };
}

function foldStatus(state: ViewState, status: JobStatus__Output): ViewState {
  const { progress } = status;
  const isNew = status.state === 'Training' && progress !== null && progress.step > state.lossStep && isLoss(progress);
  if (!isNew) return { ...state, status };
  const losses = [...state.losses, progress.loss].slice(-lossesMax);
  return { ...state, status, losses, lossStep: progress.step };
}

function isLoss({ loss }: JobProgress__Output): boolean {
  return Number.isFinite(loss) && loss > 0;
}

// Rebuilds the job state of a run whose broker has lost it, or its latest writes, as far as a resume reads that state.

import type { JobEvent } from '@thaw/results/job-event.ts';
import { loggedEngine } from '@thaw/results/migration/job-state.ts';
import { restorePointsMax } from '../core/checkpoints/checkpoints.ts';
import { restorePointOf } from '../core/state/checkpoint.ts';
import type { JobState } from '../core/state/state.ts';
import type { RunHistory } from './run-history.ts';

/** `initial` is the broker's outdated state, or that of a new job with the run's plan. */
export function recoveredState(initial: JobState, history: RunHistory): JobState {
  const { lastEvent: last, corrections, starts, latest } = history;
  if (!last) return initial;
  const resumes = starts.filter((start) => start.kind === 'jobResumed');
  const group = latest.generationStarted;
  return {
    ...initial,
    // An event's ID begins with its term.
    term: Math.max(initial.term, Number.parseInt(last.id, 10) + 1),
    eventSequence: last.sequence,
    plan: { ...initial.plan, ...(corrections.length > 0 && { corrections }) },
    failure: last.kind === 'jobFailed' ? { code: last.code, message: last.message } : null,
    generation: { number: group?.generation ?? 0, members: [], shardOwners: group?.shardOwners ?? [], firstStep: 1 },
    cursor: { ...initial.cursor, stage: history.furthestStage },
    reachedStep: history.reachedStep,
    resumed: { times: resumes.length, stepsRedone: resumes.reduce((sum, one) => sum + one.stepsRedone, 0), at: null },
    ...recoveredCheckpoints(history),
  };
}

/** The newest checkpoints in the output folder, with what a resume from them needs. */
export function recoveredCheckpoints(history: RunHistory): Partial<JobState> {
  const checkpoints = history.checkpoints.slice(0, restorePointsMax);
  return {
    restorePoints: checkpoints.map(({ digest, checkpoint }) => restorePointOf(digest, checkpoint)),
    ...(checkpoints.length > 0 && measuredChoices(history)),
  };
}

/** The engine and the model that the checkpoints belong to. */
function measuredChoices({ latest, checkpoints, engineChange }: RunHistory): Partial<JobState> {
  const { trainerReady: ready, headChosen: head, compileChecked: checked } = latest;
  return {
    engine: checkpoints[0]?.checkpoint.engine ?? (ready ? loggedEngine(ready) : null),
    ...(head && { head: payloadOf(head) }),
    ...(checked && { compilation: payloadOf(checked) }),
    ...(engineChange && { engineChange }),
  };
}

function payloadOf<Event extends JobEvent & { readonly trainer?: string }>(event: Event) {
  const { id: _id, sequence: _sequence, at: _at, kind: _kind, trainer: _trainer, ...payload } = event;
  return payload;
}

// Rebuilds the job state of a run whose broker has lost it, or its latest writes, as far as a resume reads that state.

import { loggedEngine } from '@thaw/results/migration/job-state.ts';
import { restorePointsMax } from '../core/checkpoints/checkpoints.ts';
import { restorePointOf } from '../core/state/checkpoint.ts';
import type { JobState } from '../core/state/state.ts';
import { eventsOfKind, latestStage, type RunHistory } from './run-history.ts';

/** `initial` is the broker's outdated state, or that of a new job with the run's plan. */
export function recoveredState(initial: JobState, history: RunHistory): JobState {
  const last = history.events.at(-1);
  if (!last) return initial;
  const resumes = eventsOfKind(history, 'jobResumed');
  const corrections = resumes.flatMap((event) => event.corrections ?? []);
  const group = eventsOfKind(history, 'generationStarted').at(-1);
  const steps = eventsOfKind(history, 'epochTrained', 'snapshotStored', 'jobResumed', 'jobFailed');
  return {
    ...initial,
    // An event's ID begins with its term.
    term: Math.max(initial.term, Number.parseInt(last.id, 10) + 1),
    eventSequence: last.sequence,
    plan: { ...initial.plan, ...(corrections.length > 0 && { corrections }) },
    failure: last.kind === 'jobFailed' ? { code: last.code, message: last.message } : null,
    generation: { number: group?.generation ?? 0, members: [], shardOwners: group?.shardOwners ?? [], firstStep: 1 },
    cursor: { ...initial.cursor, stage: latestStage(history) },
    reachedStep: steps.findLast(({ step }) => step !== undefined)?.step ?? 0,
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
function measuredChoices(history: RunHistory): Partial<JobState> {
  const [ready, head, checked, [change]] = [
    eventsOfKind(history, 'trainerReady').at(-1),
    eventsOfKind(history, 'headChosen').at(-1),
    eventsOfKind(history, 'compileChecked').at(-1),
    eventsOfKind(history, 'engineChanged'),
  ];
  return {
    engine: history.checkpoints[0]?.checkpoint.engine ?? (ready ? loggedEngine(ready) : null),
    ...(head && { head: payloadOf(head) }),
    ...(checked && { compilation: payloadOf(checked) }),
    ...(change && { engineChange: payloadOf(change) }),
  };
}

function payloadOf<Event extends RunHistory['events'][number] & { readonly trainer?: string }>(event: Event) {
  const { id: _id, sequence: _sequence, at: _at, kind: _kind, trainer: _trainer, ...payload } = event;
  return payload;
}

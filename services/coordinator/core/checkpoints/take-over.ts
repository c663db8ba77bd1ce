// Another coordinator process goes on with the same trainers, which train meanwhile: nothing is trained again, nobody
// is halted, and the directive stays. Trainers repeat what was not stored (reports, the newest snapshot); whatever else
// the former process had under way begins anew. Trainers that were lost meanwhile are noticed as always.

import { record } from '../state/event-log.ts';
import type { Decision } from '../state/events.ts';
import { isTerminal, type JobState } from '../state/state.ts';
import { dropUnanswered, withSchedule } from './snapshots.ts';

export function onTookOver(state: JobState, now: number): Decision {
  // The former process had stored how the job ends, but had not told anybody.
  if (isTerminal(state)) return { state, effects: [{ kind: 'ended' }] };
  const { term, engine, reuseKnown } = state;
  // Members still carry out an open plan, but their answers to a snapshot are lost, so that it might never close.
  const openPlan = state.openPlan?.kind === 'halt' ? state.openPlan : null;
  const unanswered: JobState = { ...dropUnanswered(state), openPlan };
  // Members may say only after the next directive that they have stored the state at the end of their epoch.
  const known = state.directive?.work.kind === 'train' ? withSchedule(unanswered) : unanswered;
  const next = record(known, now, { kind: 'coordinatorReplaced', term });
  return { state: next, effects: engine !== null && !reuseKnown ? [{ kind: 'findStages' }] : [] };
}

/**
 * Whether the former process held in memory what nobody can repeat: the test's figures for the report, after trainers
 * were released, a snapshot that was being read because no trainer was left, or the schedule of the snapshot that a run
 * waits for at its pause. The job then goes back to the newest snapshot.
 */
export function isLostWithProcess({ phase, directive, generation, reuseKnown, stopping }: JobState): boolean {
  if (phase === 'Exporting' || stopping?.isJudged) return true;
  return directive === null && generation !== null && !reuseKnown;
}

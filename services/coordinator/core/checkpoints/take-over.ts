// Coordinator failover. The trainers keep training under the same directive, so no step is halted or repeated. They
// resend anything that was not stored (reports, the newest checkpoint), and the new coordinator restarts the other
// unfinished work. Lost trainers are detected as usual.

import { record } from '../state/event-log.ts';
import type { Decision } from '../state/events.ts';
import { isTerminal, type JobState } from '../state/state.ts';
import { dropPendingCheckpoints, withSchedule } from './checkpoints.ts';

export function onTookOver(state: JobState, now: number): Decision {
  // The previous process stored the job's outcome but did not announce it.
  if (isTerminal(state)) return { state, effects: [{ kind: 'ended' }] };
  const { term, engine, reuseKnown } = state;
  // Members still execute an open checkpoint sync point, but their reports are lost, so it might never close.
  const syncPoint = state.syncPoint?.kind === 'halt' ? state.syncPoint : null;
  const unanswered: JobState = { ...dropPendingCheckpoints(state), syncPoint };
  // Members may report their end-of-epoch checkpoint only after the next directive.
  const known = state.directive?.work.kind === 'train' ? withSchedule(unanswered) : unanswered;
  const next = record(known, now, { kind: 'coordinatorReplaced', term });
  return { state: next, effects: engine !== null && !reuseKnown ? [{ kind: 'findStages' }] : [] };
}

/**
 * Whether unrecoverable in-memory data was lost with the previous process: the test's sums, which only the report
 * needs, a checkpoint being loaded because no trainer was left, or the progress in the checkpoint that a run awaits
 * at its pause point. If so, the job rolls back to the newest checkpoint.
 */
export function isLostWithProcess(state: JobState): boolean {
  const { phase, test, directive, generation, reuseKnown, stopping } = state;
  if (phase === 'Exporting' || (phase === 'Storing' && test !== null) || stopping?.isJudged) return true;
  return directive === null && generation !== null && !reuseKnown;
}

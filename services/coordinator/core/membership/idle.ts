// Idle trainers are ready and wanted, but would slow the current stage down. They drop their training state, and join
// again like new trainers.

import { record } from '../state/event-log.ts';
import type { Decision } from '../state/events.ts';
import type { JobState } from '../state/state.ts';
import { idleMembers } from './choose-members.ts';

/** Issues, replaces or clears `state.idle`, the directive that tells idle trainers to wait. */
export function reconcileIdle(state: JobState, now: number): Decision {
  const { idle: before, ...others } = state;
  const { members, reason } = idleMembers(state);
  const to = members.map(({ incarnation }) => incarnation);
  if (to.join() === (before?.members.join() ?? '')) return { state, effects: [] };
  if (to.length === 0) return { state: others, effects: [] };
  const revision = state.directivesIssued + 1;
  const directed: JobState = { ...others, directivesIssued: revision, idle: { revision, members: to, reason } };
  const entry = { kind: 'trainersIdle', trainers: members.map(({ name }) => name), reason } as const;
  return { state: record(directed, now, entry), effects: [{ kind: 'direct', to }] };
}

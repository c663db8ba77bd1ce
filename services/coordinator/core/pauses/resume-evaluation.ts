// Continues an evaluation after the loss of members. The others keep their parts, and the sums that they have so far.

import { addToEarliest } from '../membership/assignment.ts';
import { issueDirective } from '../membership/directive.ts';
import type { Decision } from '../state/events.ts';
import type { Generation } from '../state/member.ts';
import type { JobState, Work } from '../state/state.ts';

/** Deals the lost members' parts out to the members of the state's generation. `work` was directed to `before`. */
export function resumeEvaluation(
  state: JobState,
  work: Extract<Work, { kind: 'evaluate' }>,
  before: Generation,
): Decision {
  const remaining = (state.generation as Generation).members.map(({ incarnation }) => incarnation);
  const kept = work.partOwners.map((owner) => remaining.indexOf(before.members[owner]?.incarnation ?? ''));
  const loads = remaining.map((_, member) => kept.filter((owner) => owner === member).length);
  const slowdowns = remaining.map((one) => state.members.find(({ incarnation }) => incarnation === one)?.slowdown ?? 1);
  const partOwners = kept.map((owner) => (owner >= 0 ? owner : addToEarliest(loads, slowdowns)));
  return issueDirective(state, {
    ...work,
    partOwners,
    firstRevision: work.firstRevision ?? state.directive?.revision ?? 0,
  });
}

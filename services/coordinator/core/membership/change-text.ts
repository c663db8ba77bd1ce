// Describes why training halts and a new generation is formed.

import { assertNever } from '@thaw/common/errors/thaw-error.ts';
import type { JobState, Stopping } from '../state/state.ts';
import { chosenMembers, isTraining, slowdownText } from './choose-members.ts';

export function stopText({ next, reason }: Stopping): string {
  switch (next) {
    case 'end':
      return 'for a graceful shutdown';
    case 'suspend':
      return 'to suspend the job';
    case 'wait':
      return `because ${reason}`;
    default:
      return assertNever(next, 'action after a halt');
  }
}

/** Describes a membership change. `before` has the previously requested number of trainers. */
export function changeText(state: JobState, before: Pick<JobState, 'wanted'>): string {
  const joining = chosenMembers(state).filter((member) => !isTraining(state, member));
  const names = joining.map(({ name }) => name).join(', ');
  const scaled = state.wanted === before.wanted ? '' : ` (${state.wanted} requested)`;
  const slow = slowdownText(chosenMembers(state));
  const parts = [
    ...(departingNames(state) ? [`without ${departingNames(state)}`] : []),
    ...(names ? [`with ${names}`] : []),
    ...(state.isUnbalanced && slow ? [`with fewer shards where ${slow}`] : []),
    ...(state.directive?.skipsReadableSamples ? ['with the samples that are readable again'] : []),
  ];
  return `${parts.join(', ') || 'with the same trainers'}${scaled}`;
}

/** Names of the members that are leaving the generation. */
export function departingNames(state: JobState): string {
  const chosen = new Set(chosenMembers(state).map(({ incarnation }) => incarnation));
  const left = state.generation?.members.filter(({ incarnation }) => !chosen.has(incarnation)) ?? [];
  return left.map(({ name }) => name).join(', ');
}

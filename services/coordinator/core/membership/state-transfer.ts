// Tracks the transfer of the training state to members that lack it. One member sends its state before the first step
// of a directive, and each receiver confirms when it has all of it.

import type { HandOver as HandOverMessage } from '@thaw/proto/gen/thaw/v1/HandOver.ts';
import type { Decision } from '../state/events.ts';
import type { Generation, JobState, StateTransfer, TrainWork } from '../state/state.ts';

/** Whether a member has yet to confirm that it has received the state. */
export function isReceivingState({ handOver }: Pick<TrainWork, 'handOver'>, incarnation: string): boolean {
  if (handOver === null) return false;
  return handOver.to.includes(incarnation) && !handOver.done.includes(incarnation);
}

export function onStateTransferred(state: JobState, train: TrainWork, from: string): Decision {
  const { directive } = state;
  if (!directive || !train.handOver || !isReceivingState(train, from)) return { state, effects: [] };
  const handOver = { ...train.handOver, done: [...train.handOver.done, from] };
  return {
    state: { ...state, directive: { ...directive, work: { kind: 'train', train: { ...train, handOver } } } },
    effects: [],
  };
}

export function stateTransferMessage(
  { plan }: Pick<JobState, 'plan'>,
  { members }: Generation,
  { from, to, bytes }: StateTransfer,
): HandOverMessage {
  const incarnations = members.map(({ incarnation }) => incarnation);
  const receiving = to.map((one) => incarnations.indexOf(one));
  return { member: incarnations.indexOf(from), receiving, bytes, partBytes: plan.handOverBytes };
}

// Tracks the transfer of the training state to members that lack it. One member sends its state before the first step
// of a directive, and each receiver confirms when it has all of it.

import type { StateTransfer as TransferMessage } from '@thaw/proto/gen/thaw/v1/StateTransfer.ts';
import type { Decision } from '../state/events.ts';
import type { Generation } from '../state/member.ts';
import { isListed } from '../state/memoized.ts';
import type { JobState, StateTransfer, TrainWork } from '../state/state.ts';

/** Whether a member has yet to confirm that it has received the state. */
export function isReceivingState({ transfer }: Pick<TrainWork, 'transfer'>, incarnation: string): boolean {
  if (transfer === null) return false;
  return isListed(transfer.to, incarnation) && !isListed(transfer.done, incarnation);
}

export function onStateTransferred(state: JobState, train: TrainWork, from: string): Decision {
  const { directive } = state;
  if (!directive || !train.transfer || !isReceivingState(train, from)) return { state, effects: [] };
  const transfer = { ...train.transfer, done: [...train.transfer.done, from] };
  return {
    state: { ...state, directive: { ...directive, work: { kind: 'train', train: { ...train, transfer } } } },
    effects: [],
  };
}

export function stateTransferMessage(
  { plan }: Pick<JobState, 'plan'>,
  { members }: Generation,
  { from, to, bytes }: StateTransfer,
): TransferMessage {
  const incarnations = members.map(({ incarnation }) => incarnation);
  const receiving = to.map((one) => incarnations.indexOf(one));
  return { member: incarnations.indexOf(from), receiving, bytes, partBytes: plan.transferPartBytes };
}

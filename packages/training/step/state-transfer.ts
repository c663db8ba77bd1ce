// Transfers the training state from one member to those that lack it, before they train together. The state is
// broadcast in parts on a collective of its own, so it takes the same routes as gradients.

import { stateTransferStage } from '@thaw/common/wire/frames/frame.ts';
import type { StateTransfer__Output } from '@thaw/proto/gen/thaw/v1/StateTransfer.ts';
import { tensorSetOf } from '../collective/announce.ts';
import type { Collective, Generation } from '../collective/collective.ts';
import type { CommsLink } from '../link/comms-link.ts';
import type { TransferableState } from '../stage/training-stage.ts';
import { partLayout, readParts, writeParts } from '../state/state-parts.ts';

export interface StateTransferWork {
  readonly transfer: StateTransfer__Output;
  readonly generation: Generation;
  /** This member's index in the generation. It is the sender or a receiver. */
  readonly rank: number;
  readonly state: TransferableState;
  /** It stays open afterward, because a receiver may still request retransmission of the last part. */
  readonly collective: Pick<Collective, 'open' | 'broadcast'>;
  readonly link: Pick<CommsLink, 'board' | 'interruptible'>;
}

/** Sends or receives the state. Throws Superseded if a newer directive arrives; a receiver's state is then invalid. */
export async function transferState(work: StateTransferWork): Promise<void> {
  const { transfer, rank, state, collective, link } = work;
  const layout = partLayout(transfer);
  link.board.enter('exchange');
  const vector = { layout, tensorSet: tensorSetOf(layout), shards: 1 };
  await link.interruptible(collective.open({ ...groupOf(work), ...vector, stage: stateTransferStage }));
  const part = new Int32Array(layout.length);
  const isSender = rank === transfer.member;
  let number = 0;
  for (const _ of isSender ? writeParts(state.current(), part) : readParts(state.takeOver, part)) {
    await link.interruptible(collective.broadcast(++number, part));
    link.board.tick();
  }
  if (!isSender) state.arrived();
}

/** The sender and the receivers, as a separate generation. */
function groupOf({ generation, rank, transfer: { member, receiving } }: StateTransferWork) {
  const group = [member, ...receiving].sort((a, b) => a - b);
  const members = group.flatMap((index) => generation.members[index] ?? []);
  return { generation: { ...generation, members }, rank: group.indexOf(rank), sender: group.indexOf(member) };
}

// Live state transfer to new members, without pausing training. A member with the state sends a few parts after each
// step, and the receivers apply every step to the portion they have. They compute no gradients until they have the
// whole state. A small state is transferred before the first step.

import type { HandOver__Output } from '@thaw/proto/gen/thaw/v1/HandOver.ts';
import type { Train__Output } from '@thaw/proto/gen/thaw/v1/Train.ts';
import type { Collective, Generation, OpenOptions } from '../../collective/collective.ts';
import type { CommsLink } from '../../comms/comms-link.ts';
import { StateParts, type TransferableState } from '../state/state-parts.ts';
import type { Applied, HeldPart } from '../state/update-rule.ts';

export interface StateTransfer {
  /** The first step in which the receivers compute gradients. */
  readonly wholeFrom: number;
  /** Whether this member still lacks parts of the state. */
  isPartial(): boolean;
  /** Applies a step to this member's portion of the state (null: all of it), and transfers the next parts. */
  afterStep(step: number, apply: (part: HeldPart | null) => Applied | null): Promise<Applied | null>;
}

/** No state transfer: every member holds the state. */
export const noStateTransfer: StateTransfer = {
  wholeFrom: 0,
  isPartial: () => false,
  afterStep: async (_, apply) => apply(null),
};

/** The state that a member sends or receives. */
export interface TransferredState extends TransferableState {
  /** Whether the state contains exactly the stage's trainable tensors, so that it can be updated elementwise. */
  isElementwiseIn(stage: number): boolean;
  /** Called when the last part has arrived. */
  arrived(): void;
}

export interface StateTransferWork {
  readonly train: Pick<Train__Output, 'handOver' | 'stage' | 'firstStep' | 'stageFirstStep' | 'lastStep'>;
  readonly generation: Generation;
  /** This member's index in the generation. */
  readonly self: number;
  readonly state: TransferredState;
  /**
   * Opens the transfer's collective, between these members only. It stays open afterward, because a receiver may still
   * request retransmission of the last part.
   */
  readonly open: (group: Group, sizes: HandOver__Output) => Promise<Pick<Collective, 'broadcast'>>;
  readonly link: Pick<CommsLink, 'board' | 'interruptible'>;
  /** Called on a receiver once it has the whole state. */
  readonly done: () => void;
}

export type Group = Required<Pick<OpenOptions, 'generation' | 'self' | 'sender'>>;

/**
 * Starts the state transfer that a directive requests. Resolves when the parts needed before the first step are
 * transferred. Throws Superseded if a newer directive arrives first.
 */
export async function beginStateTransfer(work: StateTransferWork): Promise<StateTransfer> {
  const { train, self } = work;
  const { handOver } = train;
  if (!handOver) return noStateTransfer;
  if (self !== handOver.member && !handOver.receiving.includes(self)) {
    return { ...noStateTransfer, wholeFrom: wholeFrom(train, work.state) };
  }
  return transferState(work, handOver);
}

/**
 * The first step at which every member needs the whole state. A state that cannot be updated in parts is transferred
 * before training. Members with the state and members with only its outline compute the same result.
 */
export function wholeFrom(
  { handOver, stage, firstStep, stageFirstStep }: StateTransferWork['train'],
  state: Pick<TransferredState, 'isElementwiseIn'>,
): number {
  const overlapsTraining = firstStep > stageFirstStep && state.isElementwiseIn(stage);
  return overlapsTraining && handOver ? handOver.wholeFrom : firstStep;
}

/** The sender and the receivers, as a separate generation. */
export function groupOf(generation: Generation, self: number, { member, receiving }: HandOver__Output): Group {
  const group = [member, ...receiving].sort((a, b) => a - b);
  const members = group.flatMap((index) => generation.members[index] ?? []);
  return { generation: { ...generation, members }, self: group.indexOf(self), sender: group.indexOf(member) };
}

/** Whether the transfer must finish now, because the next step needs the whole state or there is no next step. */
export function hasToBeWhole({ lastStep }: Pick<Train__Output, 'lastStep'>, nextStep: number, from: number): boolean {
  return nextStep >= from || nextStep > lastStep;
}

async function transferState(work: StateTransferWork, handOver: HandOver__Output): Promise<StateTransfer> {
  const { train, generation, self, state, link } = work;
  const isSender = self === handOver.member;
  const collective = work.open(groupOf(generation, self, handOver), handOver);
  const parts = new StateParts(state, handOver);
  let round = 0;

  const broadcastPart = async (): Promise<void> => (await collective).broadcast(++round, parts.words);
  /** The broadcast of the sender's last part, which only the next part waits for. */
  let lastSent: Promise<void> = Promise.resolve();

  const sendPart = async (apply: (part: HeldPart | null) => Applied | null): Promise<Applied | null> => {
    const applied = apply(null);
    link.board.enter('exchange');
    await link.interruptible(lastSent);
    link.board.tick();
    parts.write(applied);
    lastSent = broadcastPart();
    lastSent.catch(() => undefined); // the next part waits for it and throws, and a lost broker fails every exchange
    return applied;
  };
  const receivePart = async (apply: (part: HeldPart | null) => Applied | null): Promise<Applied | null> => {
    link.board.enter('exchange');
    await link.interruptible(broadcastPart());
    link.board.tick();
    const applied = apply(parts.held());
    parts.read();
    return applied;
  };
  const movePart = isSender ? sendPart : receivePart;
  /** Moves as many parts as are due, and all that are left before a step that needs the whole state. */
  const moveParts = async (due: number, nextStep: number, from: number): Promise<void> => {
    for (let i = 0; !parts.isWhole() && (i < due || hasToBeWhole(train, nextStep, from)); i++)
      await movePart(() => null);
    if (!parts.isWhole() || isSender) return;
    state.arrived();
    work.done();
  };

  await movePart(() => null);
  const from = wholeFrom(train, state);
  await moveParts(0, train.firstStep, from);
  return {
    wholeFrom: from,
    isPartial: () => !isSender && !parts.isWhole(),
    async afterStep(step, apply) {
      if (parts.isWhole()) return apply(null);
      const applied = await movePart(apply);
      await moveParts(handOver.partsEachStep - 1, step + 1, from);
      return applied;
    },
  };
}

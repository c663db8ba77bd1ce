// State transfer to joining members, without stopping training. A member that holds the state sends it in parts after
// each step, and the receivers apply every step to the parts they have. A small state is sent whole before the first
// step.

import type { HandOver as HandOverMessage } from '@thaw/proto/gen/thaw/v1/HandOver.ts';
import type { Decision } from '../state/events.ts';
import type { Generation, JobState, StateTransfer, TrainWork } from '../state/state.ts';
import { assignShards } from './assignment.ts';

interface MemberRef {
  readonly incarnation: string;
}

/** Plans a state transfer. `bytes`: size of the state as it is stored. `others`: all members that do not hold it. */
export function stateTransferOf(
  { members, plan }: Pick<JobState, 'members' | 'plan'>,
  { firstStep }: TrainWork,
  {
    holding,
    bytes,
    others,
  }: { readonly holding: readonly MemberRef[]; readonly bytes: number; readonly others: readonly MemberRef[] },
): StateTransfer {
  const from = holding.map(({ incarnation }) => incarnation);
  const partsAfterFirst = Math.max(1, Math.ceil(bytes / plan.handOverBytes)) - 1;
  return {
    from: from[0] as string,
    to: others.map(({ incarnation }) => incarnation),
    done: [],
    bytes,
    wholeFrom: areLeaving(members, from) ? firstStep : firstStep + Math.ceil(partsAfterFirst / partsEachStep(plan)),
  };
}

function partsEachStep({ handOverParts = 1 }: JobState['plan']): number {
  return handOverParts;
}

/** Whether all members that hold the state want to leave, and only wait for the last part to be sent. */
function areLeaving(members: JobState['members'], holding: readonly string[]): boolean {
  return members.every(({ incarnation, leaving }) => leaving !== undefined || !holding.includes(incarnation));
}

/** Whether a state transfer would delay the leaving members that hold the state by many steps. */
export function isTransferredTooSlowly({ directive, generation, members }: JobState): boolean {
  if (directive?.work.kind !== 'train') return false;
  const { train } = directive.work;
  if (!train.handOver || train.handOver.wholeFrom === train.firstStep) return false;
  const trained = generation?.members.map(({ incarnation }) => incarnation) ?? [];
  const holding = trained.filter((one) => !isReceivingState(train, one));
  return holding.length < trained.length && areLeaving(members, holding);
}

/** Whether a member trains without holding all of the state, as far as is known. */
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

/** The message of a state transfer. Until the receiving members hold the state, the others compute their shards. */
export function stateTransferMessage(
  { plan }: Pick<JobState, 'plan'>,
  { members, shardOwners }: Generation,
  { from, to, bytes, wholeFrom }: StateTransfer,
): HandOverMessage {
  const incarnations = members.map(({ incarnation }) => incarnation);
  const holding = incarnations.filter((one) => !to.includes(one));
  const hosts = shardOwners.map((owner) => incarnations[owner] ?? '');
  return {
    member: incarnations.indexOf(from),
    receiving: to.map((one) => incarnations.indexOf(one)),
    ...{ bytes, partBytes: plan.handOverBytes, partsEachStep: partsEachStep(plan), wholeFrom },
    shardOwners: assignShards(hosts, holding, shardOwners.length).map((owner) => incarnations.indexOf(owner)),
  };
}

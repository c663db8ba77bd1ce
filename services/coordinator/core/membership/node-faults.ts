// Decides whether a trainer's error ends the job, or only that trainer. A full disk, a GPU error or a lost route is the
// fault of one node, until another node reports the same error before the job has advanced.

import { type ErrorCode, nodeFaultCodes } from '@thaw/common/errors/catalogue.ts';
import { countUnfinished } from '../extraction/chunks.ts';
import { passChunks } from '../extraction/head-search.ts';
import type { Member, NodeFault } from '../state/member.ts';
import type { JobState } from '../state/state.ts';

const faultsMax = 16;
const messageCharactersMax = 500;
/** The extraction pass has no checkpoints, and advances by this share of its chunks instead. */
const passShare = 1 / 20;

/** Returns null for an error that would recur on any node. */
export function nodeFaultOf(state: JobState, member: Member, code: ErrorCode, message: string): NodeFault | null {
  if (!nodeFaultCodes.includes(code)) return null;
  const { chunks, restorePoints } = state;
  const sharesLeft = chunks ? Math.ceil(countUnfinished(chunks) / passChunks(state) / passShare) : 0;
  const position = `${restorePoints[0]?.step ?? 0}/${sharesLeft}`;
  const earlier = state.faults?.find((one) => one.node === (member.node ?? '') && one.position === position);
  return {
    incarnation: member.incarnation,
    trainer: member.name,
    node: member.node ?? '',
    code,
    message: message.slice(0, messageCharactersMax),
    position,
    neighbors: earlier?.neighbors ?? state.members.filter(({ node }) => node === member.node).map(({ name }) => name),
  };
}

/** A node keeps only its latest fault, so that one whose trainers restart often does not displace the others. */
export function withFault(state: JobState, fault: NodeFault): JobState {
  const others = (state.faults ?? []).filter(({ node }) => node !== fault.node);
  return { ...state, faults: [...others, fault].slice(-faultsMax) };
}

/** `isReplaced` is true on a cluster, where a new trainer can start on another node. */
export function isFatalFault(state: JobState, fault: NodeFault, isReplaced: boolean): boolean {
  const others = state.members.filter(({ incarnation }) => incarnation !== fault.incarnation);
  const earlier = (state.faults ?? []).filter(
    ({ code, position, incarnation }) =>
      code === fault.code && position === fault.position && incarnation !== fault.incarnation,
  );
  if (!isReplaced) return earlier.length > 0 || state.generation === null || others.length < state.plan.trainersMin;
  if (earlier.some(({ node }) => node !== fault.node)) return true;
  if (others.some(({ ready, node = '' }) => ready || node !== fault.node)) return false;
  // The job has no other working trainer. One replacement is tried, unless the error has been retried already.
  return !fault.neighbors.includes(fault.trainer) || fault.code === 'BucketUnavailable';
}

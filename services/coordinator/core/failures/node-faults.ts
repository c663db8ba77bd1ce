// Records the errors that a trainer's node may have caused, with the job's position at that time. verdict.ts judges them.

import type { ErrorCode } from '@thaw/common/errors/catalogue.ts';
import { faultyNodesMax } from '@thaw/common/failures/policy.ts';
import { countUnfinished } from '../extraction/chunks.ts';
import { passChunks } from '../extraction/head-search.ts';
import type { Member, NodeFault } from '../state/member.ts';
import type { JobState } from '../state/state.ts';

const messageCharactersMax = 500;
/** The extraction pass has no checkpoints, and advances by this share of its chunks instead. */
const passShare = 1 / 20;

export function nodeFaultOf(state: JobState, member: Member, code: ErrorCode, message: string): NodeFault {
  const { chunks, restorePoints } = state;
  const sharesLeft = chunks ? Math.ceil(countUnfinished(chunks) / passChunks(state) / passShare) : 0;
  const checkpointStep = restorePoints[0]?.step ?? 0;
  const position = `${checkpointStep}/${sharesLeft}`;
  const earlier = sameFaults(state, { code, position }).find(({ node }) => node === (member.node ?? ''));
  const failedTrainers = new Set(earlier?.failedTrainers).add(member.name);
  return {
    incarnation: member.incarnation,
    trainer: member.name,
    node: member.node ?? '',
    code,
    message: message.slice(0, messageCharactersMax),
    position,
    checkpointStep,
    failedTrainers: [...failedTrainers].slice(-state.plan.trainersMax - 1),
  };
}

/** A node keeps only its latest fault, so that one whose trainers restart often does not displace the others. */
export function withFault(state: JobState, fault: NodeFault): JobState {
  const others = (state.faults ?? []).filter(({ node }) => node !== fault.node);
  return { ...state, faults: [...others, fault].slice(-faultyNodesMax) };
}

/** The recorded faults with this error between which the job has not advanced. */
export function sameFaults(
  { faults = [] }: JobState,
  { code, position }: Pick<NodeFault, 'code' | 'position'>,
): readonly NodeFault[] {
  return faults.filter((fault) => fault.code === code && fault.position === position);
}

/** Like sameFaults(), but ignores the progress of the extraction pass, whose last chunks arrive while trainers fail. */
export function faultsSinceCheckpoint({ faults = [] }: JobState, latest: NodeFault): readonly NodeFault[] {
  return faults.filter(({ code, checkpointStep }) => code === latest.code && checkpointStep === latest.checkpointStep);
}

export function countFailed(faults: readonly NodeFault[]): number {
  return faults.flatMap(({ failedTrainers }) => failedTrainers).length;
}

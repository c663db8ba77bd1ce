// Applies the failure policy (common/failures/policy.ts) to an error that has ended a trainer: decides whether the job
// fails with it, and says why.

import type { ErrorCode } from '@thaw/common/errors/catalogue.ts';
import { faultyNodesMax, isRestartedLocally, ruleFor } from '@thaw/common/failures/policy.ts';
import { plural } from '@thaw/common/text/number-text.ts';
import { isTraining, wantedNow } from '../membership/choose-members.ts';
import type { Member, NodeFault } from '../state/member.ts';
import type { JobState } from '../state/state.ts';
import { countFailed, faultsSinceCheckpoint, nodeFaultOf, sameFaults, withFault } from './node-faults.ts';

export interface TrainerError {
  readonly code: ErrorCode;
  readonly message: string;
  /** True on a cluster, where a new trainer can start on another node. */
  readonly isReplaced: boolean;
}

interface Ruling {
  /** Whether the job fails. Otherwise, only the trainer is removed. */
  readonly isFatal: boolean;
  /** A sentence without its period, such as "the job fails, because …". */
  readonly reason: string;
}

export interface Verdict extends Ruling {
  /** Set if the trainer's node may be the cause. */
  readonly fault: NodeFault | null;
}

const fails = (why: string): Ruling => ({ isFatal: true, reason: `the job fails, because ${why}` });
const continues = (why: string): Ruling => ({ isFatal: false, reason: `the job continues, because ${why}` });

export function judgeError(state: JobState, member: Member, error: TrainerError): Verdict {
  const { action, blamesNode } = ruleFor(error.code);
  const fault = blamesNode ? nodeFaultOf(state, member, error.code, error.message) : null;
  if (!isNeeded(state, member, error)) return { ...continues('it does not depend on this trainer'), fault };
  if (fault) return { ...(error.isReplaced ? judgeOnCluster(state, fault) : judgeLocally(state, fault)), fault };
  if (action === 'retry') return { ...continues('the trainer can restart and join again'), fault };
  if (action === 'wait') return { ...continues('another trainer may match it'), fault };
  return { ...fails('the error would recur on every trainer'), fault };
}

/** A job that waits for trainers needs the first ones, and later those whose successors could fail forever. */
function isNeeded(state: JobState, member: Member, { code, isReplaced }: TrainerError): boolean {
  if (state.directive !== null) return isTraining(state, member);
  if (state.generation === null) return true;
  return ruleFor(code).blamesNode === true && !member.isGuest && (isReplaced || isRestartedLocally(code));
}

function judgeLocally(state: JobState, fault: NodeFault): Ruling {
  const { members, generation, plan } = state;
  const hasRecurred = sameFaults(state, fault).length > 0;
  if (isRestartedLocally(fault.code)) {
    if (!hasRecurred) return continues('a new process often clears this error');
    // Before training starts, the successors of failed trainers are members that have proved nothing.
    const failed = generation === null ? fault.failedTrainers : [fault.trainer];
    return members.filter(({ name }) => !failed.includes(name)).length < plan.trainersMin
      ? fails('the error has recurred, and too few other trainers remain')
      : continues('enough other trainers remain');
  }
  if (hasRecurred) return fails('a second trainer has the same error');
  if (generation === null) return fails('a local run starts only with all its trainers');
  return members.length <= plan.trainersMin
    ? fails('too few other trainers remain')
    : continues('enough other trainers remain');
}

/**
 * A bad node fails sooner than a healthy one starts, so the first errors prove nothing. Pods that still pull their image
 * are not members yet, and so the failed trainers are compared with the requested number.
 */
function judgeOnCluster(state: JobState, fault: NodeFault): Ruling {
  const recorded = withFault(state, fault);
  const nodes = new Set(sameFaults(recorded, fault).map(({ node }) => node));
  const candidates = state.members.filter(
    ({ incarnation, ready, node = '' }) => incarnation !== fault.incarnation && (ready || !nodes.has(node)),
  );
  // The coordinator relays downloads to a node without a route, so two nodes confirm an outage.
  if (fault.code === 'BucketUnavailable') {
    if (nodes.size > 1) return fails('two nodes have waited for the bucket in vain');
    return candidates.length === 0 ? fails('no other trainer remains') : continues('other nodes may reach the bucket');
  }
  if (nodes.size >= faultyNodesMax) return fails(`the error has occurred on ${nodes.size} nodes`);
  if (candidates.length >= state.plan.trainersMin) return continues('enough other trainers are ready or loading');
  // A single node gets one replacement, which may start elsewhere.
  const [failed, allowed] =
    nodes.size === 1
      ? [countFailed([fault]), wantedNow(state)]
      : [countFailed(faultsSinceCheckpoint(recorded, fault)), wantedNow(state) - 1];
  return failed > allowed
    ? fails(`the error has ended ${plural(failed, 'trainer')}, and no untried one remains`)
    : continues('a new trainer may start on another node');
}

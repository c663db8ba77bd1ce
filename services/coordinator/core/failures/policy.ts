// The failure policy: how a job responds to each error, when it gives up, and how long a verdict on a trainer or a sample
// lasts (ADR 46). Other modules detect faults and carry out the responses. The runbook's table is generated from this file.

import type { ErrorCode } from '@thaw/common/errors/catalogue.ts';
import { isTraining, wantedNow } from '../membership/choose-members.ts';
import type { Member, NodeFault } from '../state/member.ts';
import type { JobState } from '../state/state.ts';
import { countFailed, faultsMax, faultsSinceCheckpoint, nodeFaultOf, sameFaults, withFault } from './node-faults.ts';

export type Action = 'retry' | 'wait' | 'replace' | 'skip' | 'fail';

export interface Rule {
  readonly codes: readonly ErrorCode[];
  readonly action: Action;
  /** The runbook's descriptions of the action, and of the case in which the job fails nevertheless. */
  readonly response: string;
  readonly limit: string;
}

/** A trainer is hung after `seconds` without progress, or `slowestTimes` its slowest block or GPU call if that is longer. */
export const hangTimeout = { seconds: 60, slowestTimes: 10, loadingSeconds: 1800 } as const;

/** How long a fallback to a slower compile mode waits for a second node, which may have to start and pull the image. */
export const secondCheckSeconds = 1200;

/** Any other error would recur on every trainer, and fails the job. */
export const failureRules: readonly Rule[] = [
  {
    codes: ['TrainerLost', 'CoordinatorLost', 'TermSuperseded', 'BlobNotFound'],
    action: 'retry',
    response: 'The trainer restarts and joins again.',
    limit: 'A trainer [keeps crashing](#a-trainer-keeps-crashing), and the job cannot train without it.',
  },
  {
    codes: ['BucketUnavailable'],
    action: 'wait',
    response: 'Requests are repeated for `bucket.retrySeconds`. Then the trainer is replaced.',
    limit: 'The wait expires on two nodes, or on the last one.',
  },
  {
    codes: ['EngineClassMismatch'],
    action: 'wait',
    response:
      'The trainer is refused. A Kubernetes job waits for [matching trainers](#trainers-compute-different-results).',
    limit: 'A local run cannot train without the trainer.',
  },
  {
    codes: ['TrainerHung'],
    action: 'replace',
    response:
      `The trainer is killed after ${hangTimeout.seconds} s without progress, or ${hangTimeout.slowestTimes} times its slowest batch or GPU call if that is longer. ` +
      `While it loads or compiles, a GPU call may take ${hangTimeout.loadingSeconds / 60} minutes.`,
    limit: 'As in the next row. A local run restarts the trainer, and fails if a trainer that it needs hangs again.',
  },
  {
    // GPU drivers and decoders report their errors as Internal.
    codes: [
      'StorageFailed',
      'BlobCorrupt',
      'SourceNotFound',
      'BrokerLost',
      'EngineUnavailable',
      'GpuOutOfMemory',
      'OutOfMemory',
      'SetupMissing',
      'SettingInvalid',
      'Internal',
    ],
    action: 'replace',
    response: 'The pod moves to [another node](kubernetes.md#faulty-nodes). A local run continues without the trainer.',
    limit:
      `Since the last checkpoint, the error has occurred on ${faultsMax} nodes, or on as many trainers as requested and no other is loading or ready. ` +
      'A local run fails with the second trainer, or with one that it needs.',
  },
  {
    codes: ['SampleUnavailable'],
    action: 'skip',
    response: 'All trainers skip the sample until its object is readable again.',
    limit: 'More samples are unreadable at once than `data.maxBadSamples` allows.',
  },
];

export function actionFor(code: ErrorCode): Action {
  return failureRules.find(({ codes }) => codes.includes(code))?.action ?? 'fail';
}

/** Whether a local run restarts a trainer after this error. A new process often clears a hang. */
export function isRestartedLocally(code: ErrorCode): boolean {
  return actionFor(code) === 'retry' || code === 'TrainerHung';
}

export interface TrainerError {
  readonly code: ErrorCode;
  readonly message: string;
  /** True on a cluster, where a new trainer can start on another node. */
  readonly isReplaced: boolean;
}

export interface Verdict {
  /** Whether the job fails. Otherwise, only the trainer is removed. */
  readonly isFatal: boolean;
  /** Set if the trainer's node may be the cause. */
  readonly fault: NodeFault | null;
}

/** Judges an error that has ended a trainer. The error of a trainer that the job does not depend on is never fatal. */
export function judgeError(state: JobState, member: Member, { code, message, isReplaced }: TrainerError): Verdict {
  const action = actionFor(code);
  // A trainer reports an outage only after its wait has expired.
  const fault = action === 'replace' || code === 'BucketUnavailable' ? nodeFaultOf(state, member, code, message) : null;
  const isAwaited =
    state.generation === null || (fault !== null && !member.isGuest && (isReplaced || isRestartedLocally(code)));
  const isNeeded = state.directive === null ? isAwaited : isTraining(state, member);
  if (!isNeeded) return { isFatal: false, fault };
  if (!fault) return { isFatal: action !== 'retry' && action !== 'wait', fault };
  return { isFatal: isReplaced ? isFatalOnCluster(state, fault) : isFatalLocally(state, fault), fault };
}

function isFatalLocally(state: JobState, fault: NodeFault): boolean {
  const hasRecurred = sameFaults(state, fault).length > 0;
  const isIndispensable = state.generation === null || state.members.length <= state.plan.trainersMin;
  return isRestartedLocally(fault.code) ? hasRecurred && isIndispensable : hasRecurred || isIndispensable;
}

/**
 * A bad node fails sooner than a healthy one starts, so the first errors prove nothing. Pods that still pull their image
 * are not members yet, and so the failed trainers are compared with the requested number.
 */
function isFatalOnCluster(state: JobState, fault: NodeFault): boolean {
  const recorded = withFault(state, fault);
  const nodes = new Set(sameFaults(recorded, fault).map(({ node }) => node));
  const candidates = state.members.filter(
    ({ incarnation, ready, node = '' }) => incarnation !== fault.incarnation && (ready || !nodes.has(node)),
  );
  // The coordinator relays downloads to a node without a route, so two nodes confirm an outage.
  if (fault.code === 'BucketUnavailable') return nodes.size > 1 || candidates.length === 0;
  // An autoscaler would supply untried nodes forever.
  if (nodes.size >= faultsMax) return true;
  if (candidates.length >= state.plan.trainersMin) return false;
  // A single node gets one replacement, which may start elsewhere.
  if (nodes.size === 1) return countFailed([fault]) > wantedNow(state);
  return countFailed(faultsSinceCheckpoint(recorded, fault)) >= wantedNow(state);
}

/** How long a slow trainer stays idle before it is measured again. Each measurement delays some steps, so the time doubles. */
export function slowVerdictSeconds(earlierVerdicts: number): number {
  return Math.min(3600, 240 * 2 ** earlierVerdicts);
}

/** The pause between two attempts to read the unavailable samples. It limits them to 20 requests per second. */
export function sampleVerdictSeconds(unavailableSamples: number): number {
  return Math.max(5, unavailableSamples / 20);
}

/** Each recovery halts training briefly, so a sample that keeps failing after it waits for the next epoch. */
export const recoveriesPerEpochMax = 3;

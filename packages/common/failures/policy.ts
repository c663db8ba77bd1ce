// The failure policy: how a job responds to each error, when it gives up, and how long a verdict on a trainer or a sample
// lasts (ADR 46). The coordinator, the launcher and the operator apply it to the faults that they see, and time-limits.ts
// has the limits of their waits. The runbook's table is generated from this file.

import { type ErrorCode, errorCatalogue } from '../errors/catalogue.ts';

export type Action = 'retry' | 'wait' | 'replace' | 'skip' | 'fail';

export interface Rule {
  readonly codes: readonly ErrorCode[];
  readonly action: Action;
  /** Whether the error counts against the trainer's node. */
  readonly blamesNode?: true;
  /** The runbook's descriptions of the action, and of the case in which the job fails nevertheless. */
  readonly response: string;
  readonly limit: string;
}

/** The same error on this many nodes is the job's, because an autoscaler would supply untried nodes forever. */
export const faultyNodesMax = 16;

/** The limits for faults that only a pod's status shows. */
export const podLimits = {
  /** Consecutive restarts of a trainer pod after which the job fails if no trainer is active, as in `thaw run`. */
  restarts: 6,
  /** A crashed container restarts in place this often, which keeps its cache. */
  restartsInPlace: 2,
  /** Crashes on this many nodes, while no trainer works, are not caused by the nodes. */
  suspectedNodes: 4,
  /** How long a pod waits for another node. While the job trains on other nodes, an autoscaler gets time to add one. */
  otherNodeSeconds: { whileTraining: 300, otherwise: 15 },
} as const;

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
    // A trainer reports an outage only after its wait has expired.
    blamesNode: true,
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
    blamesNode: true,
    response: 'The trainer is killed when it exceeds a [time limit](#time-limits).',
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
    blamesNode: true,
    response: 'The pod moves to [another node](kubernetes.md#faulty-nodes). A local run continues without the trainer.',
    limit:
      `Since the last checkpoint, the error has occurred on ${faultyNodesMax} nodes, or on as many trainers as requested and no other is loading or ready. ` +
      'A local run fails with the second trainer, or with one that it needs.',
  },
  {
    codes: ['SampleUnavailable'],
    action: 'skip',
    response: 'All trainers skip the sample until its object is readable again.',
    limit: 'More samples are unreadable at once than `data.maxBadSamples` allows.',
  },
];

export function ruleFor(code: ErrorCode): Pick<Rule, 'action' | 'blamesNode'> {
  return failureRules.find(({ codes }) => codes.includes(code)) ?? { action: 'fail' };
}

/** Whether a local run restarts a trainer after this error. A new process often clears a hang. */
export function isRestartedLocally(code: ErrorCode): boolean {
  return ruleFor(code).action === 'retry' || code === 'TrainerHung';
}

/** Whether a trainer with this error waits for another process or for the user, so that its restarts fail no job. */
export function awaitsOthers(code: string): boolean {
  return ['BrokerLost', 'CoordinatorLost', 'EngineClassMismatch'].includes(code);
}

/** Whether a coordinator's error fails its job. A superseded coordinator's job continues under another one. */
export function isFatalForCoordinator(code: ErrorCode): boolean {
  return !errorCatalogue[code].retryable && code !== 'TermSuperseded';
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

/** Whether a preprocessing pod skips a sample after this error. */
export function mayBeCausedBySample(code: ErrorCode): boolean {
  return code === 'Internal' || code === 'OutOfMemory';
}

/** Such errors in this many files in a row are a fault of the pod's node. */
export const failedFilesMax = 16;

// The heartbeat that a trainer sends to its coordinator every second, with the values on its progress board.

import type { ResourceSeconds } from '@thaw/results/outlook.ts';
import type { ProgressBoard } from '@thaw/training/link/progress-board.ts';

export const heartbeatMilliseconds = 1000;

/** What only the comms thread knows. */
export interface CommsFacts {
  /** The members or the data source that this trainer is blocked on. */
  readonly waitingFor: string;
  readonly bucketProblem: string | null;
  /** The newest directive's revision. */
  readonly revision: number;
  readonly resourceSeconds: ResourceSeconds;
  /** Null unless it is measured. */
  readonly gpuBusySeconds?: number | null;
}

export function heartbeat(board: ProgressBoard, facts: CommsFacts) {
  const { waitingFor, bucketProblem, revision, resourceSeconds, gpuBusySeconds = null } = facts;
  const [accuracy, deviceCall] = [board.get('accuracy'), board.get('deviceCall')];
  return {
    generation: board.get('generation'),
    step: board.get('step'),
    phase: board.phase(),
    ticks: board.get('ticks'),
    waitingFor,
    ...(deviceCall > 0 && { deviceCall }),
    ...(board.isCompiling() && { isCompiling: true }),
    ...(board.isWaiting() && { awaitsInput: true }),
    bucketProblem: bucketProblem ?? '',
    metrics: { loss: board.get('loss'), ...(!Number.isNaN(accuracy) && { accuracy }) },
    ...(board.get('smoothedSamples') > 0 && { smoothedLoss: board.get('smoothedLoss') }),
    learningRate: board.get('learningRate'),
    gradientNorm: board.get('gradientNorm'),
    samplesPerSecond: board.get('samplesPerSecond'),
    stepSeconds: board.get('stepSeconds'),
    done: board.get('done'),
    total: board.get('total'),
    phaseSeconds: board.phaseSeconds(),
    ownSeconds: board.get('ownSeconds'),
    exchangeSeconds: board.get('exchangeSeconds'),
    gradientBytes: board.get('gradientBytes'),
    activitySeconds: board.activitySeconds(),
    usage: {
      revision,
      resourceSeconds,
      ...(gpuBusySeconds !== null && { gpuBusySeconds }),
      rows: board.get('prepared'),
      computedRows: board.get('computed'),
      unreportedRows: board.get('prepared') - board.get('reported'),
      chunkRows: board.get('chunkRows'),
    },
  };
}

/** Transfers normally overlap with compute, so they are a wait only after this many heartbeats without a tick. */
export const overlappedBeatsMax = 5;

/**
 * Returns a function, to be called once per heartbeat, that names the data source that this trainer waits for.
 * `busySource` names a source with unfinished transfers, or is empty. Read-ahead is bounded, so the transfers of a hung
 * trainer end, and the coordinator then detects the hang.
 */
export function sourceWatch(board: Pick<ProgressBoard, 'get'>, busySource: () => string): () => string {
  let [ticks, beats] = [0, 0];
  return () => {
    const source = busySource();
    beats = source !== '' && ticks === board.get('ticks') ? beats + 1 : 0;
    ticks = board.get('ticks');
    return beats > overlappedBeatsMax ? source : '';
  };
}

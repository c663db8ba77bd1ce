// Builds a FineTuneJob as returned by the API server. By default it is training, with one of two trainers ready.

import type { Condition, FineTuneJob, FineTuneJobStatus } from '@thaw/cluster/fine-tune-job.ts';
import { parseJobFile } from '@thaw/job/parse.ts';
import { aTinyJob } from '../../test/support/fixtures/tiny-job.ts';

export interface JobChanges {
  readonly spec?: Partial<FineTuneJob['spec']>;
  /** Status overrides, or null if no operator has reconciled the job yet. */
  readonly status?: Partial<FineTuneJobStatus> | null;
  readonly conditions?: readonly Partial<Condition>[];
}

const running: Partial<Condition> = { type: 'Running', status: 'True', reason: 'Training' };

export function aFineTuneJob({ spec = {}, status = {}, conditions = [running] }: JobChanges = {}): FineTuneJob {
  const { job } = parseJobFile(aTinyJob(), 'job.yaml');
  const trainers = { ...job.spec.trainers, replicas: 2 };
  return {
    apiVersion: job.apiVersion,
    kind: job.kind,
    metadata: {
      name: 'digits',
      namespace: 'team',
      uid: '0123abcd-0000-4000-8000-000000000000',
      generation: 1,
      resourceVersion: '7',
      creationTimestamp: '2026-01-05T12:00:00Z',
    },
    spec: { ...job.spec, trainers, ...spec },
    ...(status && { status: { ...trainingStatus, conditions: conditions.map(aCondition), ...status } }),
  };
}

function aCondition(changes: Partial<Condition>): Condition {
  return {
    type: 'Running',
    status: 'True',
    reason: 'Training',
    message: '',
    observedGeneration: 1,
    lastTransitionTime: '2026-01-05T12:00:10Z',
    ...changes,
  };
}

const trainingStatus: FineTuneJobStatus = {
  conditions: [],
  observedGeneration: 1,
  state: 'Training',
  startTime: '2026-01-05T12:00:10Z',
  trainers: { replicas: 2, ready: 1, readyOfWanted: '1/2', selector: '' },
  progress: {
    stage: 'block5',
    epoch: 3,
    step: 100,
    percent: 41,
    loss: '0.4312',
    metrics: { loss: '0.4312', accuracy: '0.8750', validationLoss: '0.5000', validationAccuracy: '0.8500' },
    estimatedRemainingSeconds: 83,
    estimatedRemaining: '1m',
  },
};

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { ConditionType } from '@thaw/common/cluster/fine-tune-job.ts';
import { annotations } from '@thaw/common/cluster/names.ts';
import {
  aGonePod,
  aJob,
  annotated,
  aPod,
  conditionText,
  type SomeFacts,
  someFacts,
  startedAt,
} from '../testing/some-facts.ts';
import { reconcile } from './reconcile.ts';

type Case = readonly [what: string, facts: SomeFacts, said: string];

function says(type: ConditionType, cases: readonly Case[]): void {
  describe(`the condition ${type} of a job`, () => {
    for (const [what, facts, said] of cases) {
      it(what, () => assert.equal(conditionText(reconcile(someFacts(facts)).status, type), said));
    }
  });
}

const problem = { reason: 'OutOfMemory', message: 'too much' };
const failing = { name: 'pod-1', isReady: false, isRunning: false, problem };
const evicted = aGonePod('coordinator', { name: 'pod-0', at: startedAt, problem });
const withoutCoordinator = { says: null, pods: [aPod('broker')], gone: [evicted] };

says('Running', [
  ...['Training', 'Evaluating', 'Storing', 'Exporting'].map(
    (state): Case => [`that is ${state}`, { says: { state, message: 'at work' } }, `True ${state}: at work`],
  ),
  [
    'whose coordinator gives no words',
    { says: { state: 'Preparing', message: '' } },
    'False Preparing: the job is prepared',
  ],
  [
    'that waits for a trainer which fails',
    { says: { state: 'Gathering', message: 'none of two' }, pods: [aPod('trainer', failing)] },
    'False OutOfMemory: none of two; pod-1: too much',
  ],
  [
    'whose broker fails',
    { pods: [aPod('broker', failing)] },
    'False OutOfMemory: training stands still without its broker; pod-1: too much',
  ],
  [
    'that is being cancelled',
    { job: annotated({ [annotations.cancelled]: '' }) },
    'False Cancelling: training is stored, for 60 s at most; then the job ends',
  ],
  [
    'that lost its coordinator less than ten minutes ago',
    { ...withoutCoordinator, now: startedAt + 599_999 },
    'False OutOfMemory: pod-0: too much',
  ],
  [
    'that lost it earlier',
    { ...withoutCoordinator, now: startedAt + 600_000 },
    'False Starting: the pods of coordinator and broker are starting',
  ],
]);

says('Resizing', [
  ['that exports', { says: { state: 'Exporting', trainersReady: 0 } }, 'False NotTraining: no trainers are wanted now'],
  [
    'that lacks a trainer which fails',
    { pods: [aPod('trainer'), aPod('trainer', failing)] },
    'True OutOfMemory: 1 of 2 trainers are ready; pod-1: too much',
  ],
  [
    'that has too many trainers, whatever others lack',
    {
      job: aJob({ trainers: { ...aJob().spec.trainers, replicas: 1 } }),
      pods: [...someFacts().pods, aPod('trainer', failing)],
    },
    'True TrainersLeaving: 2 of 1 trainers are ready',
  ],
]);

const restarted = (restarts: number): SomeFacts => ({ pods: [aPod('trainer', { ...failing, restarts })] });

says('Degraded', [
  ['whose pod fails for the first time', restarted(0), 'False AllWell: no pod keeps failing'],
  ['whose pod was started again', restarted(1), 'True OutOfMemory: pod-1 was started again once: too much'],
  ['whose pod keeps failing', restarted(2), 'True OutOfMemory: pod-1 was started again 2 times: too much'],
  ['whose pod was replaced', { gone: [evicted] }, 'True OutOfMemory: pod-0 had to be replaced: too much'],
  ['that is over', { ...restarted(2), says: { state: 'Succeeded' } }, 'False AllWell: no pod keeps failing'],
]);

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
const over = { says: { state: 'Failed', reason: 'NonFinite', message: 'the loss is NaN' } };
const suspended = { job: aJob({ suspend: true }) };
const unheard = { job: aJob({}, reconcile(someFacts()).status), says: null };
const pausing = {
  job: annotated({ [annotations.pause]: '{"stage":0,"epochs":1,"comparedBy":"loss"}' }),
  says: { standing: { epochs: 1, value: 0.5, loss: 0.5, hasValue: true, isTrained: false } },
};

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
  [
    'that lost a trainer, whose coordinator starts',
    { ...withoutCoordinator, gone: [aGonePod('trainer')] },
    'False Starting: the pods of coordinator and broker are starting',
  ],
  [
    'whose coordinator has found the data that it waited for',
    { says: null, pods: [aPod('coordinator', { problem: { reason: 'NotUploaded', message: 'photos' } })] },
    'False Preparing: the coordinator reads the model and the data',
  ],
  [
    'whose coordinator is silent',
    unheard,
    'Unknown CoordinatorUnreachable: the coordinator does not answer; trainers go on with what they were told',
  ],
  [
    'whose coordinator is replaced',
    { ...unheard, pods: [aPod('broker')] },
    'Unknown CoordinatorUnreachable: the coordinator is started again; trainers go on with what they were told',
  ],
  ['that is suspended', suspended, 'False Suspended: spec.suspend is true'],
  ['that pauses', pausing, 'False Paused: it waits while its sweep compares it with other trials'],
  ['that is over', over, 'False NonFinite: the job is over'],
]);

says('Failed', [['has the words of its coordinator', over, 'True NonFinite: the loss is NaN']]);

says('Suspended', [
  ['that trains', {}, 'False NotAsked: spec.suspend is false'],
  [
    'whose pods are yet to start',
    { ...suspended, pods: [] },
    'False Suspending: training is stored, for 60 s at most; then the pods go',
  ],
  ['that is over', { ...suspended, ...over }, 'False Over: the job is over'],
]);

says('Resizing', [
  ['that is over', over, 'False NotTraining: no trainers are wanted now'],
  ['that is suspended', suspended, 'False NotTraining: no trainers are wanted now'],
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
  [
    'whose second pod fails',
    { pods: [aPod('broker', { restarts: 1 }), aPod('trainer', { ...failing, restarts: 1 })] },
    'True OutOfMemory: pod-1 was started again once: too much',
  ],
  ['that is over', { ...restarted(2), says: { state: 'Succeeded' } }, 'False AllWell: no pod keeps failing'],
]);

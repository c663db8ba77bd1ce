import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { ConditionType } from '@thaw/cluster/fine-tune-job.ts';
import { annotations } from '@thaw/cluster/names.ts';
import { goldenFile } from '../../../test/support/golden.ts';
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

const golden = goldenFile(import.meta.url);

type Case = readonly [what: string, facts: SomeFacts, statusAndReason: string];

function describeCondition(type: ConditionType, cases: readonly Case[]): void {
  describe(`the job condition ${type}`, () => {
    for (const [what, facts, statusAndReason] of cases) {
      it(`is ${statusAndReason} for a job ${what}`, () => {
        const text = conditionText(reconcile(someFacts(facts)).status, type);
        assert.equal(text.split(':')[0], statusAndReason);
        golden(`${type}: a job ${what}`, text);
      });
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

describeCondition('Running', [
  ...['Training', 'Evaluating', 'Storing', 'Exporting'].map(
    (state): Case => [`that is ${state}`, { says: { state, message: 'at work' } }, `True ${state}`],
  ),
  ['whose coordinator sends no message', { says: { state: 'Preparing', message: '' } }, 'False Preparing'],
  [
    'that waits for a failing trainer',
    { says: { state: 'Gathering', message: 'none of two' }, pods: [aPod('trainer', failing)] },
    'False OutOfMemory',
  ],
  ['whose broker fails', { pods: [aPod('broker', failing)] }, 'False OutOfMemory'],
  ['that is being cancelled', { job: annotated({ [annotations.cancelled]: '' }) }, 'False Cancelling'],
  [
    'that lost its coordinator less than ten minutes ago',
    { ...withoutCoordinator, now: startedAt + 599_999 },
    'False OutOfMemory',
  ],
  ['that lost its coordinator ten minutes ago', { ...withoutCoordinator, now: startedAt + 600_000 }, 'False Starting'],
  [
    'that lost a trainer, whose coordinator starts',
    { ...withoutCoordinator, gone: [aGonePod('trainer')] },
    'False Starting',
  ],
  [
    'whose coordinator has found the data that it waited for',
    { says: null, pods: [aPod('coordinator', { problem: { reason: 'NotUploaded', message: 'photos' } })] },
    'False Preparing',
  ],
  ['whose coordinator is silent', unheard, 'Unknown CoordinatorUnreachable'],
  ['whose coordinator is replaced', { ...unheard, pods: [aPod('broker')] }, 'Unknown CoordinatorUnreachable'],
  ['that is suspended', suspended, 'False Suspended'],
  ['that pauses', pausing, 'False Paused'],
  ['that has ended', over, 'False NonFinite'],
]);

describeCondition('Failed', [['whose coordinator reports a failure', over, 'True NonFinite']]);

describeCondition('Suspended', [
  ['that trains', {}, 'False NotAsked'],
  ['whose pods are yet to start', { ...suspended, pods: [] }, 'False Suspending'],
  ['that has ended', { ...suspended, ...over }, 'False Over'],
]);

describeCondition('Resizing', [
  ['that has ended', over, 'False NotTraining'],
  ['that is suspended', suspended, 'False NotTraining'],
  ['that exports', { says: { state: 'Exporting', trainersReady: 0 } }, 'False NotTraining'],
  ['that is missing a failing trainer', { pods: [aPod('trainer'), aPod('trainer', failing)] }, 'True OutOfMemory'],
  [
    'that has too many trainers, one of them failing',
    {
      job: aJob({ trainers: { ...aJob().spec.trainers, replicas: 1 } }),
      pods: [...someFacts().pods, aPod('trainer', failing)],
    },
    'True TrainersLeaving',
  ],
]);

const restarted = (restarts: number): SomeFacts => ({ pods: [aPod('trainer', { ...failing, restarts })] });

describeCondition('Degraded', [
  ['whose pod fails for the first time', restarted(0), 'False AllWell'],
  ['whose pod was restarted', restarted(1), 'True OutOfMemory'],
  ['whose pod keeps failing', restarted(2), 'True OutOfMemory'],
  ['whose pod was replaced', { gone: [evicted] }, 'True OutOfMemory'],
  [
    'whose second pod fails',
    { pods: [aPod('broker', { restarts: 1 }), aPod('trainer', { ...failing, restarts: 1 })] },
    'True OutOfMemory',
  ],
  ['that has ended', { ...restarted(2), says: { state: 'Succeeded' } }, 'False AllWell'],
]);

describeCondition('Running', [
  [
    'whose bucket is down',
    { says: { reason: 'WaitingForBucket', message: 'waiting for the bucket: 503' } },
    'False WaitingForBucket',
  ],
]);

const slowExchange = { stage: 'all', share: 0.724, localSteps: 16, trainers: 1 };

describeCondition('SlowExchange', [
  ['whose gradient exchange is slow', { says: { slowExchange } }, 'True ExchangeDominates'],
]);

it('the SlowExchange condition is absent if gradient exchange is fast or the job is not training', () => {
  for (const facts of [{}, { ...suspended, says: { slowExchange } }, { says: { slowExchange, state: 'Succeeded' } }]) {
    assert.ok(reconcile(someFacts(facts)).status.conditions.every(({ type }) => type !== 'SlowExchange'));
  }
});

it("the Resumed condition and a failure's commands outlive the coordinator unchanged", () => {
  const earlierJob = { isResumed: true, message: 'after step 9' };
  const { status } = reconcile(someFacts({ says: { ...over.says, earlierJob } }));
  const later = reconcile(someFacts({ job: aJob({}, status), says: null })).status;
  assert.equal(conditionText(later, 'Resumed'), 'True SameTraining: after step 9');
  assert.equal(conditionText(later, 'Failed'), conditionText(status, 'Failed'));
});

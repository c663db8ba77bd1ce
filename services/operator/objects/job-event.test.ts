import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { Condition, FineTuneJobStatus } from '@thaw/cluster/fine-tune-job.ts';
import { reconcile } from '../core/reconcile.ts';
import { aJob, aPod, type SomeFacts, someFacts } from '../testing/some-facts.ts';
import { eventsOf } from './job-event.ts';

it('a job emits Normal events for its lifecycle and Warning events for problems', () => {
  let before: FineTuneJobStatus | undefined;
  const told = (changes: SomeFacts): string[] => {
    const job = aJob({}, before);
    const { status } = reconcile(someFacts({ ...changes, job }));
    before = status;
    return eventsOf(job, status, new Date(0)).map((event) => {
      const { type, reason } = event as unknown as { type: string; reason: string };
      return `${type} ${reason}`;
    });
  };
  const problem = { reason: 'Unschedulable', message: '0/1 nodes are available: 1 Insufficient cpu' };
  const waiting = [aPod('trainer', { isReady: false, isRunning: false, problem })];
  assert.deepEqual(told({ says: null, pods: [] }), ['Normal Starting']);
  const gathering = { state: 'Gathering', trainersReady: 0 };
  assert.deepEqual(told({ says: gathering, pods: waiting }), ['Warning Unschedulable', 'Warning Unschedulable']);
  assert.deepEqual(told({}), ['Normal Training']);
  assert.deepEqual(told({ says: { state: 'Evaluating' } }), [], 'between two epochs');
  assert.deepEqual(told({}), []);
  assert.deepEqual(told({ says: { state: 'Succeeded' } }), ['Normal Trained']);
});

it('a problem that occurs again creates a new Kubernetes event with a new timestamp', () => {
  const problem = { reason: 'Unschedulable', message: 'no room' };
  const { status } = reconcile(
    someFacts({ says: null, pods: [aPod('broker', { isReady: false, isRunning: false, problem })] }),
  );
  const [first, again] = [0, 3_600_000].map((time) => Object(eventsOf(aJob(), status, new Date(time))[0]));
  assert.notEqual(first.metadata.name, again.metadata.name);
  assert.equal(again.lastTimestamp, '1970-01-01T01:00:00.000Z');
});

it('a cancelled job emits a Normal event, not a Warning', () => {
  const { status } = reconcile(someFacts({ says: { state: 'Cancelled' } }));
  assert.deepEqual(eventsOf(aJob(), status, new Date(0)).map((event) => Object(event).type), ['Normal']); // biome-ignore format: one line
});

function eventFor(changes: Partial<Condition>) {
  const condition = { type: 'Running', status: 'False', reason: 'Starting', message: '', ...changes } as Condition;
  return Object(eventsOf(aJob(), { conditions: [condition] }, new Date(255))[0]);
}

it('a Kubernetes event references its job and has a message of at most 1000 characters', () => {
  const { apiVersion, kind, metadata } = aJob();
  const at = '1970-01-01T00:00:00.255Z';
  assert.deepEqual(eventFor({ message: 'x'.repeat(1001) }), {
    apiVersion: 'v1',
    kind: 'Event',
    metadata: { name: 'digits.starting.ff', namespace: 'team' },
    involvedObject: { apiVersion, kind, name: 'digits', namespace: 'team', uid: metadata.uid, resourceVersion: '7' },
    type: 'Normal',
    reason: 'Starting',
    message: 'x'.repeat(1000),
    source: { component: 'thaw-operator' },
    firstTimestamp: at,
    lastTimestamp: at,
    count: 1,
  });
});

it('routine job conditions emit Normal events, while Degraded or Unknown conditions emit Warnings', () => {
  const ordinary = [
    ...['Preparing', 'Gathering', 'Exporting', 'Testing', 'Chosen', 'Suspending', 'Suspended', 'Paused', 'Cancelling'],
    ...['EarlierJobEnding', 'WaitingForQuota', 'TrainersStarting', 'TrainersLeaving', 'NewCredentials', 'Scheduled'],
  ];
  for (const reason of ordinary) assert.equal(eventFor({ reason }).type, 'Normal', reason);
  for (const reason of ['Evaluating', 'Storing']) assert.deepEqual(eventFor({ reason }), {}, reason);
  assert.deepEqual([eventFor({ type: 'Degraded' }).type, eventFor({ status: 'Unknown' }).type], ['Warning', 'Warning']);
});

it("a job condition emits a new Kubernetes event only when the condition's reason changes", () => {
  const statusWith = (state: string) => reconcile(someFacts({ says: { state } })).status;
  const job = aJob({}, statusWith('Preparing'));
  assert.deepEqual(
    ['Preparing', 'Gathering'].map((state) => eventsOf(job, statusWith(state), new Date(0)).length),
    [0, 1],
  );
});

import assert from 'node:assert/strict';
import { it } from 'node:test';
import { annotations } from '@thaw/cluster/names.ts';
import { aJob, annotated, aPod, type SomeFacts, someFacts } from '../testing/some-facts.ts';
import { reconcile } from './reconcile.ts';
import { wantedPods } from './wanted-pods.ts';

const withTrainers = (replicas: number) => aJob({ trainers: { ...aJob().spec.trainers, replicas } });
const cancelled = annotated({ [annotations.cancelled]: 'enough' });

for (const [what, job] of [
  ['scaled', withTrainers(4)],
  ['suspended', aJob({ suspend: true })],
  ['cancelled', cancelled],
] as const) {
  it(`the operator does not add or remove pods of a ${what} job while the coordinator is unreachable`, () => {
    const facts = someFacts({ job });
    const wanted = wantedPods({ ...facts, coordinator: { ...facts.coordinator, isReachable: false } }, null);
    assert.deepEqual(wanted, { replicas: { broker: 1, coordinator: 1, trainer: 2 }, request: null });
  });
}

it('on a scale-down, the operator removes trainer pods only after the coordinator has released them', () => {
  const pods = [aPod('trainer'), aPod('trainer', { isReady: false })];
  const trainers = (trainersAsked: number, trainersReady: number) =>
    wantedPods(someFacts({ job: withTrainers(1), pods, says: { trainersAsked, trainersReady } }), null).replicas
      .trainer;
  assert.deepEqual([trainers(2, 1), trainers(1, 2), trainers(1, 1)], [2, 2, 1]);
});

it('a starting job waits only for the trainers that fit in the resource quota', () => {
  const starting = aPod('trainer', { isReady: false, problem: { reason: 'Unschedulable', message: 'earlier' } });
  const facts = someFacts({ job: withTrainers(5), pods: [starting, starting, starting], says: { state: 'Gathering' } });
  const refusal = { reason: 'QuotaExceeded', message: '' };
  const refused = { ...facts, deployments: new Map(facts.deployments).set('trainer', { replicas: 5, refusal }) };
  assert.deepEqual(
    [facts, refused].map((one) => wantedPods(one, null).request),
    [5, 3].map((replicas) => ({ kind: 'scale', replicas })),
  );
});

it('suspending a job stops its broker at once if no coordinator pod is running', () => {
  const job = aJob({ suspend: true }, reconcile(someFacts()).status);
  const facts = someFacts({ job, pods: [aPod('broker')], says: null, replicas: { coordinator: 0, trainer: 0 } });
  assert.equal(wantedPods(facts, null).replicas.broker, 0);
});

it('a finished job gets no new Kubernetes objects and is not autoscaled', () => {
  const job = aJob({ trainers: { ...aJob().spec.trainers, autoscale: {} } });
  const says = { state: 'Succeeded', advice: { trainers: 6, savedSeconds: 600, limit: 'decoding' } };
  const pods = [aPod('broker'), aPod('coordinator', { awaitsWorkspace: true })];
  const { needsObjects, needsWorkspace, rescale } = reconcile(someFacts({ job, says, pods }));
  assert.deepEqual([needsObjects, needsWorkspace, rescale], [false, false, null]);
  assert.equal(reconcile(someFacts({ says, pods: [] })).isDone, false);
});

it('the operator neither creates a workspace for a cancelled job nor deletes a finished job without a TTL', () => {
  const pods = [aPod('broker'), aPod('coordinator', { awaitsWorkspace: true })];
  assert.equal(reconcile(someFacts({ job: cancelled, pods })).needsWorkspace, false);
  const { status } = reconcile(someFacts({ says: { state: 'Succeeded' } }));
  const years: SomeFacts = { job: aJob({}, status), pods: [], says: null, now: Date.UTC(2030, 0) };
  const { isDone, isExpired } = reconcile(someFacts(years));
  assert.deepEqual([isDone, isExpired], [true, false]);
});

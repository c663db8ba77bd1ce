import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { KubernetesApi } from '../adapters/kubernetes-api.ts';
import type { Deployment, KubernetesObject } from '../objects/kubernetes.ts';
import { overlaid } from '../objects/overlay.ts';
import { metaOf } from '../objects/owned.ts';
import { aJob } from '../testing/some-facts.ts';
import { takeovers } from './takeovers.ts';

const job = aJob();

/** A job of a version that left no marks, and operators that see the same Deployments. */
function aCluster() {
  const held = new Map<string, Deployment>();
  const written = (one: Deployment): void => void held.set(one.metadata.name, one);
  for (const role of ['broker', 'coordinator', 'trainer'] as const) {
    written({ apiVersion: 'apps/v1', kind: 'Deployment', metadata: metaOf(job, role), spec: {} });
  }
  const [made, time]: [string[], { now: number }] = [[], { now: 0 }];
  const api = {
    patch: async (path: string, change: unknown) => overlaid(held.get(path.split('/').at(-1) ?? ''), change),
    create: async ({ metadata }: KubernetesObject) => made.push(metadata.name) > 0,
  } as unknown as KubernetesApi;
  const common = { api, written, deploymentsOf: () => [...held.values()], monotonic: () => time.now };
  return {
    held,
    made,
    time,
    operator: (name: string) => takeovers({ ...common, fingerprint: name, ownNamespace: name }),
  };
}

it('taking over a job adds a network policy that lets the new operator reach the coordinator', async () => {
  const { operator, made } = aCluster();
  const one = operator('one');
  await one.begin(job);
  assert.deepEqual([one.isForeign(job), one.isLost(job)], [true, false]);
  await one.finish(job);
  assert.deepEqual(
    [one.isForeign(job), operator('one').isForeign(job), operator('two').isForeign(job)],
    [false, false, true],
  );
  assert.deepEqual(made, ['digits-0a1b2-coordinator-from-one']);
});

it('an operator may take a job back from another operator once the job has had no updates for five minutes', async () => {
  const { operator, time } = aCluster();
  const [one, two] = [operator('one'), operator('two')];
  await one.begin(job);
  await one.finish(job);
  assert.deepEqual([one.isLost(job), two.isLost(job)], [false, false]);
  await two.begin(job);
  assert.deepEqual([one.isLost(job), two.isLost(job)], [true, false]);
  const later = { ...job, metadata: { ...job.metadata, resourceVersion: '8' } };
  const lostAfter = (seconds: number): boolean => {
    time.now += seconds * 1000;
    return one.isLost(later);
  };
  assert.deepEqual([lostAfter(400), lostAfter(299), lostAfter(1), one.isForeign(later)], [true, true, false, true]);
});

it('an operator no longer treats a job as taken over after dropping its in-memory state for that job', async () => {
  const { operator } = aCluster();
  const one = operator('one');
  await one.begin(job);
  assert.equal(one.isLost(job), false);
  await operator('two').begin(job);
  assert.equal(one.isLost(job), true);
  one.forget('team/digits');
  assert.equal(one.isLost(job), false);
});

it('an operator recognizes that another operator took over a job, even after managing the job for a long time', async () => {
  const { operator, time } = aCluster();
  const one = operator('one');
  await one.begin(job);
  for (const now of [0, 400_000]) {
    time.now = now;
    assert.equal(one.isLost(job), false);
  }
  await operator('two').begin(job);
  assert.equal(one.isLost(job), true);
});

it("a job does not count as an operator's own until that operator has claimed all of its Deployments", async () => {
  const { operator, held } = aCluster();
  const one = operator('one');
  await one.finish(job);
  held.delete('digits-0a1b2-coordinator');
  held.set('digits-0a1b2-trainer', {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: metaOf(job, 'trainer'),
    spec: {},
  });
  await one.begin(job);
  assert.equal(one.isForeign(job), true);
  await one.finish(job);
  assert.equal(one.isForeign(job), false);
});

it('a job without Deployments is not considered taken over by another operator', async () => {
  const { operator, held } = aCluster();
  const one = operator('one');
  await one.begin(job);
  assert.equal(one.isLost(job), false);
  held.clear();
  assert.equal(one.isLost(job), false);
});

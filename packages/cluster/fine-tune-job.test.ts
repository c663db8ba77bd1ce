import assert from 'node:assert/strict';
import { test } from 'node:test';
import { unlimitedEpochs } from '@thaw/sweep/advance.ts';
import {
  type Condition,
  conditionOf,
  type FineTuneJob,
  isRepeating,
  pauseOf,
  priorityClassOf,
  queueOf,
} from './fine-tune-job.ts';
import { claimOf, resultUri } from './result-location.ts';

function aJob(metadata: Partial<FineTuneJob['metadata']>, pvc?: string): FineTuneJob {
  return {
    metadata: { name: 'flowers', namespace: 'team', ...metadata },
    spec: { ...(pvc !== undefined && { workspace: { pvc } }) },
  } as FineTuneJob;
}

test("looking up a job's Kubernetes status condition by type returns it whether or not it is True", () => {
  const conditions = [
    { type: 'Running', status: 'False' },
    { type: 'Failed', status: 'True' },
  ] as Condition[];
  const status = { conditions };
  assert.equal(conditionOf({ status }, 'Running')?.status, 'False');
  assert.equal(conditionOf({ status }, 'Complete'), undefined);
  assert.equal(conditionOf({}, 'Complete'), undefined);
});

test("a job's queue and priority class come from its Kueue labels", () => {
  const labels = { 'kueue.x-k8s.io/queue-name': 'night', 'kueue.x-k8s.io/priority-class': 'low' };
  assert.deepEqual([queueOf(aJob({ labels })), priorityClassOf(aJob({ labels }))], ['night', 'low']);
  const empty = { 'kueue.x-k8s.io/queue-name': '' };
  assert.deepEqual([queueOf(aJob({ labels: empty })), priorityClassOf(aJob({}))], [null, null]);
});

test('a malformed thaw.dev/pause annotation on a job is ignored', () => {
  const pause = '{"stage":1,"epochs":4,"comparedBy":"accuracy"}';
  assert.equal(pauseOf(aJob({ annotations: { 'thaw.dev/pause': pause } })), pause);
  for (const other of ['', '{"stage":1}', `${pause} `, '{"stage":-1,"epochs":4,"comparedBy":"accuracy"}']) {
    assert.equal(pauseOf(aJob({ annotations: { 'thaw.dev/pause': other } })), null, other);
  }
  assert.equal(pauseOf(aJob({})), null);
  const atItsEnd = JSON.stringify({ stage: 0, epochs: unlimitedEpochs, comparedBy: 'macroF1' });
  assert.equal(pauseOf(aJob({ annotations: { 'thaw.dev/pause': atItsEnd } })), atItsEnd);
});

test('a job\'s output is stored on the configured PVC, which defaults to "thaw"', () => {
  assert.equal(claimOf(aJob({})), 'thaw');
  assert.equal(resultUri(aJob({}, 'disk')), 'pvc://disk/jobs/team/flowers');
});

test('a job with spec.repeat is recurring, but the individual runs created from it are not', () => {
  const spec = { repeat: {} } as FineTuneJob['spec'];
  const jobs = [aJob({}), { ...aJob({}), spec }, { ...aJob({ labels: { 'thaw.dev/run-of': 'flowers' } }), spec }];
  assert.deepEqual(jobs.map(isRepeating), [false, true, false]);
});

import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { FineTuneJob } from '@thaw/cluster/fine-tune-job.ts';
import { keyOf } from '../adapters/mirror.ts';
import { reconcile } from '../core/reconcile.ts';
import { repeatedRun } from '../objects/repeated-run.ts';
import { ApiServer } from '../testing/api-server.ts';
import { aJob, someFacts, startedAt } from '../testing/some-facts.ts';
import { repeatJob } from './repeats.ts';
import type { JobObject } from './sweeps.ts';

const job = aJob({ repeat: { schedule: '0 2 * * *', timeZone: 'UTC', serve: 'ifBetter', keep: 2 } });

/** A cluster with these jobs, whose watch reports nothing. */
function aCluster(...held: readonly JobObject[]) {
  const api = new ApiServer();
  const objects = new Map(held.map((one) => [keyOf(one), api.put(one)]));
  const jobs = { objects, put: (one: JobObject) => void objects.set(keyOf(one), one) };
  const names = () => api.all('FineTuneJob').map(({ metadata }) => metadata.name);
  return {
    api,
    names,
    look: (one: FineTuneJob, seconds = 0) => repeatJob(one, { api, jobs, now: startedAt + 1000 * seconds }),
  };
}

function anEndedRun(name: string, owner = job): JobObject {
  const run = repeatedRun(owner, name);
  const { status } = reconcile(someFacts({ says: { state: 'Succeeded' } }));
  return { ...job, metadata: { ...job.metadata, ...run.metadata, uid: name }, status } as JobObject;
}

it('a stale watch cache does not make the operator create or suspend a scheduled run twice', async () => {
  const { api, names, look } = aCluster();
  assert.equal((await look(job)).repeat?.lastRun, 'digits-260101-000000');
  await look(job, 1);
  const suspended = { ...job, metadata: { ...job.metadata, generation: 4 }, spec: { ...job.spec, suspend: true } };
  await look(suspended, 2);
  await look(suspended, 3);
  assert.deepEqual([names(), api.writes], [['digits-260101-000000'], ['create FineTuneJob', 'patch FineTuneJob']]);
  assert.equal(api.all<FineTuneJob>('FineTuneJob')[0]?.spec.suspend, true);
});

it('a recurring job deletes its oldest finished run, but never a run of another job', async () => {
  const own = ['digits-251231-020000', 'digits-251229-020000', 'digits-251230-020000'].map((name) => anEndedRun(name));
  const foreign = anEndedRun('digits-251201-020000', { ...job, metadata: { ...job.metadata, uid: 'another' } });
  const { names, look } = aCluster(...own, foreign);
  assert.equal((await look(job)).repeat?.lastRun, 'digits-251231-020000');
  assert.deepEqual(names(), ['digits-251231-020000', 'digits-251230-020000', 'digits-251201-020000']);
});

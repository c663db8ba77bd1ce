import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { FineTuneJob, FineTuneJobStatus } from '@thaw/cluster/fine-tune-job.ts';
import { Registry } from 'prom-client';
import { reconcile } from './core/reconcile.ts';
import { operatorMetrics } from './metrics.ts';
import { aJob, type SomeFacts, someFacts } from './testing/some-facts.ts';

it("job state metrics are exported even after the job's pods are gone", async () => {
  const jobs = new Map<string, FineTuneJob>();
  const registry = new Registry();
  operatorMetrics(registry, { jobs: () => jobs, sweeps: () => new Map(), requests: () => 7 });
  const told = async (name: string): Promise<string[]> =>
    (await registry.getSingleMetricAsString(name)).split('\n').filter((line) => !line.startsWith('#'));
  const stands = (changes: SomeFacts, before?: FineTuneJobStatus): FineTuneJobStatus => {
    const { status } = reconcile(someFacts({ ...changes, job: aJob({}, before) }));
    jobs.set('team/digits', aJob({}, status));
    return status;
  };
  const up = 'thaw_operator_coordinator_up';
  const own = 'finetunejob="digits",finetunejob_namespace="team"';

  stands({ says: null, pods: [] });
  assert.deepEqual(await told(up), [], 'it has not begun');
  const training = stands({});
  assert.deepEqual(await told(up), [`${up}{${own}} 1`]);
  stands({ says: null, pods: [] }, training);
  assert.deepEqual(await told(up), [`${up}{${own}} 0`]);
  stands({ says: { state: 'Failed', reason: 'NonFinite', message: 'the loss is NaN' } }, training);
  assert.deepEqual(await told(up), []);
  assert.deepEqual(await told('thaw_operator_job_info'), [
    `thaw_operator_job_info{${own},state="Failed",reason="NonFinite"} 1`,
  ]);
});

it('the thaw_operator_jobs metric does not count a recurring job in addition to its active run', async () => {
  const { status } = reconcile(someFacts({}));
  const jobs = new Map([true, false].map((is) => [`${is}`, aJob({}, { ...status, repeat: { isUnderWay: is } })]));
  const registry = new Registry();
  operatorMetrics(registry, { jobs: () => jobs, sweeps: () => new Map(), requests: () => 0 });
  assert.match(await registry.getSingleMetricAsString('thaw_operator_jobs'), /^thaw_operator_jobs\S+ 1$/m);
});

it('the operator exports the test metrics of a completed job to Prometheus', async () => {
  const { status } = reconcile(someFacts({}));
  const result = { weightsDigest: 'w', uri: 'u', metrics: { testAccuracy: '0.7500' } };
  const jobs = new Map(Object.entries({ complete: aJob({}, { ...status, result }), new: aJob() }));
  const registry = new Registry();
  operatorMetrics(registry, { jobs: () => jobs, sweeps: () => new Map(), requests: () => 7 });
  const text = await registry.metrics();
  assert.match(text, /^thaw_operator_job_result\{.*metric="testAccuracy"\} 0\.75$/m);
  assert.match(text, /^thaw_operator_jobs\{state="Pending"\} 1$/m);
  assert.match(text, /^thaw_operator_requests_total 7$/m);
});

it('the operator exports no coordinator_up metric for queued, suspended or paused jobs', async () => {
  const { status } = reconcile(someFacts({}));
  const inState = (state: string) => aJob({}, { ...status, state });
  const stopped = [...['Queued', 'Suspended', 'Suspending', 'Paused'].map(inState), aJob({ suspend: true }, status)];
  const jobs = new Map<string, FineTuneJob>();
  const registry = new Registry();
  operatorMetrics(registry, { jobs: () => jobs, sweeps: () => new Map(), requests: () => 0 });
  for (const [at, job] of stopped.entries()) jobs.set(`${at}`, job);
  assert.doesNotMatch(await registry.metrics(), /^thaw_operator_coordinator_up\{/m);
  for (const state of ['Pending', 'Preparing']) {
    jobs.set('absent', inState(state));
    assert.match(await registry.metrics(), /^thaw_operator_coordinator_up\S+ 0$/m, state);
  }
  jobs.set('another', inState('Queued'));
  assert.match(await registry.metrics(), /^thaw_operator_jobs\{state="Queued"\} 2$/m);
  assert.match(await registry.metrics(), /^thaw_operator_job_info\S+state="Training",reason="Training"\} 1$/m);
});

it('the info metric of a failed job is labeled with its failure reason', async () => {
  const conditions = [
    { type: 'Running', status: 'False', reason: 'Forbidden' },
    { type: 'Failed', status: 'True', reason: 'NonFinite' },
  ];
  const jobs = new Map([['team/digits', aJob({}, { state: 'Failed', conditions } as never)]]);
  const registry = new Registry();
  operatorMetrics(registry, {
    jobs: () => jobs,
    sweeps: () => new Map([['team/digits', aJob() as never]]),
    requests: () => 0,
  });
  const text = await registry.metrics();
  assert.match(text, /^thaw_operator_job_info\S+reason="NonFinite"\} 1$/m);
  assert.match(text, /^thaw_operator_sweep_info\{finetunesweep="digits"/m);
});

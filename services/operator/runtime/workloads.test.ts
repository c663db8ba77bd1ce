import assert from 'node:assert/strict';
import { it, type TestContext } from 'node:test';
import type { Condition, FineTuneJob, FineTuneJobStatus } from '@thaw/cluster/fine-tune-job.ts';
import { kueueLabels } from '@thaw/cluster/names.ts';
import { createLogger } from '@thaw/common/system/logger.ts';
import { assertMatches } from '../../../test/support/assert-matches.ts';
import { ApiRefusal } from '../adapters/kubernetes-api.ts';
import { mirror } from '../adapters/mirror.ts';
import { pathOf } from '../adapters/resource-paths.ts';
import type { QueueStep } from '../core/queue.ts';
import { settingsOf } from '../objects/settings.ts';
import { type Workload, workloadOf } from '../objects/workload.ts';
import { ApiServer, settled } from '../testing/api-server.ts';
import { aJob, startedAt } from '../testing/some-facts.ts';
import { kueueWorkloads } from './workloads.ts';

function labelled(labels: Readonly<Record<string, string>>, job = aJob()): FineTuneJob {
  return { ...job, metadata: { ...job.metadata, labels } };
}

const queued = labelled({ [kueueLabels.queue]: 'night' });
const ofCluster = (kind: string, name: string) => ({ apiVersion: 'any', kind, metadata: { name, namespace: '' } });
const flavors = { cpu: 'spot', memory: 'spot' };
const admitted = {
  conditions: ['QuotaReserved', 'Admitted'].map((type) => ({ type, status: 'True' })),
  admission: { podSetAssignments: [{ name: 'broker' }, { name: 'trainer', count: 2, flavors }] },
};

function aKueue(context: TestContext) {
  const api = new ApiServer();
  api.put({ ...ofCluster('ResourceFlavor', 'spot'), spec: { nodeLabels: { pool: 'spot' } } });
  api.put({ ...ofCluster('WorkloadPriorityClass', 'high'), value: 900 });
  const ending = new AbortController();
  context.after(() => ending.abort());
  const time = { passed: 0 };
  const watched = { api, path: pathOf('Workload', null), changed: () => undefined, signal: ending.signal };
  const workloads = kueueWorkloads({
    api,
    onlyNamespace: 'team',
    clock: { monotonic: () => time.passed, wall: () => startedAt },
    settings: async () => settingsOf({ image: 'a', trainerImage: 'b' }, 'thaw-system'),
    watch: () => mirror<Workload>({ ...watched, log: createLogger({ name: 'test', level: 'silent' }) }),
  });
  /** Reads the facts and applies a step, as the operator does. Returns the resulting Workloads. */
  const step = async (what: QueueStep, job = queued): Promise<Workload[]> => {
    await settled();
    await workloads.facts(job);
    await workloads.carryOut(job, what);
    await settled();
    return api.all<Workload>('Workload');
  };
  const admit = async (): Promise<void> => {
    const [first] = await step('ask');
    api.change(first as Workload, { status: admitted });
    await settled();
  };
  return { api, time, workloads, step, admit };
}

function said(workload: Workload | undefined, wanted: string): string {
  const { status, reason, message } = workload?.status?.conditions?.find(({ type }) => type === wanted) ?? {};
  return `${status} ${reason}: ${message}`;
}

it('the operator checks at most once a minute whether Kueue has been installed', async (context) => {
  const { api, time, workloads } = aKueue(context);
  assert.deepEqual([await workloads.facts(aJob()), api.reads], [null, []]);
  api.refuses = () => new ApiRefusal(403, 'Forbidden', 'no right to list');
  await assert.rejects(workloads.facts(queued), { status: 403 });
  api.refuses = () => new ApiRefusal(404, 'NotFound', 'no such kind');
  assert.equal(await workloads.facts(queued), null);
  api.refuses = () => null;
  time.passed = 59_999;
  assert.deepEqual([await workloads.facts(queued), api.reads.length], [null, 2]);
  time.passed = 60_000;
  assert.deepEqual(await workloads.facts(queued), { name: 'night', workload: null, additions: [] });
});

it("a job's Kueue Workload is updated to match the job's queue, priority and pod counts", async (context) => {
  const { workloads, step } = aKueue(context);
  const wishes = ([{ spec } = assert.fail('no Workload')]: Workload[]) => [
    ...[spec.queueName, spec.priority],
    ...spec.podSets.map(({ name, count }) => `${count} ${name}`),
  ];
  assert.deepEqual(await step('renew'), []);
  assert.deepEqual(wishes(await step('ask')), ['night', undefined, '1 broker', '1 coordinator', '2 trainer']);
  const larger = aJob({ trainers: { ...queued.spec.trainers, replicas: 5 } });
  const urgent = labelled({ [kueueLabels.queue]: 'day', [kueueLabels.priorityClass]: 'high' }, larger);
  assert.deepEqual(wishes(await step('renew', urgent)), ['day', 900, '1 broker', '1 coordinator', '5 trainer']);
  assert.equal((await workloads.facts(aJob()))?.workload?.name, 'digits-0a1b2', 'it is found without the label too');
  assert.deepEqual(await step('withdraw', aJob()), []);
});

it("a Kueue Workload's status is updated when the job starts, scales down, releases quota or ends", async (context) => {
  const { step, admit } = aKueue(context);
  await admit();
  assert.equal(said((await step('start'))[0], 'PodsReady'), 'True Started: the required pods are running');
  assert.match(said((await step('stall'))[0], 'PodsReady'), /^False WaitForRecovery/);
  const [shrunk] = await step({ kind: 'shrink', name: 'digits-0a1b2', trainers: 0 });
  assert.deepEqual(shrunk?.status?.reclaimablePods, [{ name: 'trainer', count: 2 }]);
  const [empty] = await step('giveBack');
  assert.deepEqual([empty?.status?.admission, empty?.status?.reclaimablePods], [undefined, undefined]);
  for (const [type, expected] of [
    ['Complete', 'True Succeeded: so it was'],
    ['Failed', 'True Failed: so it was'],
    ['Running', /^True Failed: .*ended/],
  ]) {
    const status = { conditions: [{ type, status: 'True', message: 'so it was' } as Condition] };
    const [ended] = await step('finish', { ...queued, status: status as unknown as FineTuneJobStatus });
    assertMatches(said(ended, 'Finished'), expected);
  }
});

it("each scale-up requests quota through an additional Kueue Workload on the job's node pool", async (context) => {
  const { api, workloads, step, admit } = aKueue(context);
  const additions = async () => (await workloads.facts(queued))?.additions.map(({ name }) => name.slice(13));
  assert.deepEqual(await step({ kind: 'add', trainers: 3 }), []);
  await admit();
  const [, added = assert.fail('no addition')] = await step({ kind: 'add', trainers: 3 });
  const sets = added.spec.podSets.map(({ name, count, template }) => [name, count, template.spec.nodeSelector?.pool]);
  assert.deepEqual([added.metadata.name, sets], ['digits-0a1b2-more-1', [['trainer', 3, 'spot']]]);
  const like = (name: string, more = {}) => api.put({ ...added, metadata: { ...added.metadata, name, ...more } });
  like('digits-0a1b2-more-10');
  like('digits-0a1b2-more-9');
  like('digits-0a1b2-more-20', { deletionTimestamp: '2026-01-01T00:00:00Z' });
  like('digits-0a1b2-more-30', { labels: {} });
  like('digits-0a1b2-more-40', { namespace: 'elsewhere' });
  await step({ kind: 'add', trainers: 1 });
  assert.deepEqual(await additions(), ['more-1', 'more-9', 'more-10', 'more-11']);
  const all = await step({ kind: 'decline', name: 'digits-0a1b2-more-9' });
  const declined = all.filter(({ spec }) => spec.active === false).map(({ metadata }) => metadata.name);
  assert.deepEqual(declined, ['digits-0a1b2-more-9']);
  await step({ kind: 'withdraw', name: 'digits-0a1b2-more-10' });
  await step({ kind: 'withdraw', name: 'digits-0a1b2-more-10' });
  assert.deepEqual(await additions(), ['more-1', 'more-9', 'more-11']);
});

it('pods get the node selector of their Kueue flavor only while their job is admitted to its queue', async (context) => {
  const { api, workloads, step, admit } = aKueue(context);
  const pool = async (job: FineTuneJob, role: 'trainer' | 'broker') => {
    const template = (await workloads.template(job, role, undefined)) as { spec: { nodeSelector: { pool?: string } } };
    return template && (template.spec.nodeSelector.pool ?? 'any');
  };
  const [first] = await step('ask');
  assert.equal(await pool(queued, 'trainer'), null);
  await admit();
  const pools = [await pool(queued, 'trainer'), await pool(queued, 'broker'), await pool(aJob(), 'trainer')];
  assert.deepEqual(pools, ['spot', 'any', null]);
  api.change(first as Workload, { metadata: { deletionTimestamp: '2026-01-01T00:00:00Z' } });
  await settled();
  assert.equal((await workloads.facts(queued))?.workload, null);
});

it("a restarted operator finds a job's existing Workload in its first reconciliation", async (context) => {
  const { api, workloads } = aKueue(context);
  api.put({ ...workloadOf(queued, settingsOf({ image: 'a', trainerImage: 'b' }, 'n'), null), status: admitted });
  const get = api.get.bind(api);
  // The list comes later than the answer that there is Kueue.
  context.mock.method(api, 'get', (path: string) => settled().then(() => get(path)));
  assert.equal((await workloads.facts(queued))?.workload?.state, 'admitted');
});

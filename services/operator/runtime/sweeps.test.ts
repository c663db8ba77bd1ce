// The loop of sweeps with an API server of a few lines, which keeps what it is given.

import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { it, type TestContext } from 'node:test';
import type { FineTuneSweepStatus } from '@thaw/cluster/fine-tune-sweep.ts';
import { annotations } from '@thaw/cluster/names.ts';
import { systemClock } from '@thaw/common/system/clock.ts';
import { createLogger } from '@thaw/common/system/logger.ts';
import { parse } from 'yaml';
import { repositoryRoot } from '../../../packages/setup/locations.mjs';
import { ApiRefusal, type KubernetesApi } from '../adapters/kubernetes-api.ts';
import { keyOf, type Mirror, mirror } from '../adapters/mirror.ts';
import { pathOf } from '../adapters/resource-paths.ts';
import { immutableSpecDigest } from '../core/sweeps/sweep-facts.ts';
import type { KubernetesObject } from '../objects/kubernetes.ts';
import { overlaid } from '../objects/overlay.ts';
import { ApiServer, settled } from '../testing/api-server.ts';
import { aJob, startedAt } from '../testing/some-facts.ts';
import { sweepReader } from './read-sweep.ts';
import { type JobObject, runSweeps, type SweepObject } from './sweeps.ts';

const example = parse(
  await readFile(path.join(repositoryRoot, 'examples', 'digits-sweep.yaml'), 'utf8'),
) as SweepObject;
const metadata = { ...example.metadata, namespace: 'team', uid: 'sweep-1', generation: 1, labels: {} };

function aMirror<T extends KubernetesObject>(...held: readonly T[]): Mirror<T> {
  const objects = new Map(held.map((one) => [keyOf(one), one]));
  return { objects, put: (object) => void objects.set(keyOf(object), object), filled: Promise.resolve() };
}

/** `refuses` is the server's error for a new job, or null to accept it. */
function aServer(refuses: string | null = null) {
  const sweeps = aMirror<SweepObject>({ ...example, metadata });
  const jobs = aMirror<JobObject>();
  const calls: string[] = [];
  let isSettled = (): void => undefined;
  const settled = new Promise<void>((resolve) => {
    isSettled = resolve;
  });
  const api = {
    async replace(_path: string, sweep: SweepObject) {
      calls.push(`status with ${sweep.status?.trials.length} trials`);
      return JSON.parse(JSON.stringify(sweep));
    },
    async create(object: KubernetesObject) {
      if (object.kind === 'Event') return true;
      calls.push(`create ${object.metadata.name}`);
      isSettled();
      if (refuses !== null) throw new ApiRefusal(403, 'Forbidden', refuses);
      jobs.put(object as JobObject);
      return true;
    },
  } as unknown as KubernetesApi;
  const log = createLogger({ name: 'test', level: 'silent' });
  const begin = () =>
    runSweeps({ ready: Promise.resolve(), isOwn: () => true, api, clock: systemClock, log, jobs, watch: () => sweeps });
  const status = (): FineTuneSweepStatus | undefined => [...sweeps.objects.values()][0]?.status;
  return { calls, settled, begin, jobs, status };
}

const aMoment = () => new Promise((resolve) => setTimeout(resolve, 20));

it("a restarted operator does not create a sweep's trial job twice", async () => {
  const server = aServer();
  server.begin().resync();
  await server.settled;
  assert.deepEqual(server.calls, ['status with 1 trials', 'create digits-sweep-1']);
  const [job] = server.jobs.objects.values();
  assert.deepEqual([job?.metadata.ownerReferences?.[0]?.uid, job?.spec.train.seed], ['sweep-1', 7]);
  server.begin().resync();
  await aMoment();
  assert.equal(server.jobs.objects.size, 1, 'the first one has yet to find room');
  assert.equal(server.calls.filter((call) => call.startsWith('create')).length, 1);
});

it('a sweep reports QuotaExceeded if a quota rejects its trial job', async () => {
  const server = aServer('exceeded quota: small');
  server.begin().resync();
  await server.settled;
  while (server.calls.at(-1)?.startsWith('create')) await aMoment();
  assert.equal(server.status()?.reason, 'QuotaExceeded');
});

/** The loop for one sweep, on an API server with watches. The test controls the time. */
function aCluster(context: TestContext, changes: object = {}, isOwn = true) {
  const api = new ApiServer();
  const sweep = api.put(overlaid({ ...example, metadata }, changes) as SweepObject);
  const ending = new AbortController();
  context.after(() => ending.abort());
  const log = createLogger({ name: 'test', level: 'silent' });
  const watch = <T extends KubernetesObject>(kind: string, changed: (object: T) => void) =>
    mirror({ api, path: pathOf(kind, null), changed, log, signal: ending.signal });
  const time = { passed: 0 };
  const jobs = watch<JobObject>('FineTuneJob', (job) => loop.jobChanged(job));
  const loop = runSweeps({
    api,
    log,
    jobs,
    ready: jobs.filled,
    isOwn: () => isOwn,
    clock: { monotonic: () => time.passed, wall: () => startedAt + time.passed },
    watch: (changed) => watch('FineTuneSweep', changed),
  });
  return { api, sweep, time, loop, status: () => api.all<SweepObject>('FineTuneSweep')[0]?.status };
}

const started = { conditions: [], trials: [], begunWith: immutableSpecDigest(example) };

it('a sweep whose status and trials record a version of the defaults continues without it', async (context) => {
  const { api, loop } = aCluster(context, { status: { ...started, defaults: 3 } });
  await api.until(() => api.all('FineTuneJob').length > 0);
  await settled();
  const trial = api.all<JobObject>('FineTuneJob')[0] as JobObject;
  assert.equal(trial.spec.defaults, undefined);
  api.change(trial, { spec: { defaults: 3 } });
  api.writes.length = 0;
  loop.resync();
  await settled();
  assert.deepEqual(api.writes, []);
});

it('the operator ignores a sweep that is being deleted or belongs to another operator', async (context) => {
  const deleted = aCluster(context, { metadata: { deletionTimestamp: '2026-01-01T00:00:00Z' } });
  const foreign = aCluster(context, {}, false);
  await settled();
  assert.deepEqual([deleted.api.writes, foreign.api.writes], [[], []]);
});

it("a sweep tries again to create a trial's job two seconds after the API server rejected it", async (context) => {
  const { api, time, loop, status } = aCluster(context);
  api.refuses = (request) => (request === 'create FineTuneJob' ? new ApiRefusal(403, '', 'a webhook says no') : null);
  await api.until(() => status()?.reason === 'Refused');
  api.refuses = () => null;
  for (const passed of [1999, 2000]) {
    assert.equal(api.all('FineTuneJob').length, 0);
    time.passed = passed;
    loop.resync();
    await settled();
  }
  assert.equal(api.all('FineTuneJob').length, 1);
  assert.notEqual(status()?.reason, 'Refused');
});

it('a sweep emits no event until one of its trials starts training', async (context) => {
  const { api, status } = aCluster(context);
  const told = () => api.all<KubernetesObject & { reason: string }>('Event').map(({ reason }) => reason);
  await api.until(() => api.all('FineTuneJob').length > 0);
  await settled();
  assert.deepEqual(told(), []);
  const running = { type: 'Running', status: 'True', reason: 'Training', message: '' };
  api.change(api.all('FineTuneJob')[0] as JobObject, { status: { state: 'Training', conditions: [running] } });
  await settled();
  assert.deepEqual(told(), ['Training']);
  assert.equal(status()?.startTime, new Date(startedAt).toISOString());
});

it('a sweep that is cancelled cancels the job of its trial', async (context) => {
  const { api, sweep } = aCluster(context);
  await api.until(() => api.all('FineTuneJob').length > 0);
  await settled();
  api.change(sweep, { metadata: { annotations: { [annotations.cancelled]: 'enough' } } });
  await settled();
  assert.notEqual(api.all('FineTuneJob')[0]?.metadata.annotations?.[annotations.cancelled], undefined);
});

it('a sweep whose spec.job is a file path reports JobInvalid and creates no trials', async (context) => {
  const { api, status } = aCluster(context, { spec: { job: 'digits.yaml' } });
  await api.until(status);
  assert.deepEqual([status()?.reason, api.all('FineTuneJob')], ['JobInvalid', []]);
  assert.ok(status()?.conditions.some(({ message }) => message.includes('spec.job: found the path digits.yaml')));
});

it("a job with the same name in another namespace does not block a sweep's trial", async (context) => {
  const { api, sweep, status } = aCluster(context);
  api.put({ ...aJob(), metadata: { ...aJob().metadata, name: 'digits-sweep-1', namespace: 'elsewhere' } } as JobObject);
  await api.until(status);
  await settled();
  assert.deepEqual(
    api.all('FineTuneJob').map((job) => job.metadata.namespace),
    ['elsewhere', 'team'],
  );
  api.writes.length = 0;
  api.delete(sweep);
  await settled();
  assert.deepEqual(api.writes, []);
});

for (const [code, reason, told] of [
  [403, 'Forbidden', 'Forbidden'],
  [404, 'NotFound', 'Starting'],
  [409, 'Conflict', 'Starting'],
] as const) {
  it(`a sweep reports ${told} when creating a trial job fails with ${reason}`, async (context) => {
    const { api, status } = aCluster(context);
    let tries = 0;
    api.refuses = (request) =>
      request === 'create FineTuneJob' && tries++ === 0 ? new ApiRefusal(code, reason, 'no') : null;
    await api.until(status);
    await settled();
    const isReadAgain = api.reads.some((read) => read.endsWith('/finetunesweeps/digits-sweep'));
    assert.deepEqual([status()?.reason, isReadAgain], [told, code === 409]);
  });
}

it("a sweep's spec is parsed again only when metadata.generation changes", async () => {
  const reader = sweepReader();
  const version = (generation: number) =>
    overlaid(example, { metadata: { ...metadata, generation }, spec: { job: 'a.yaml' } }) as SweepObject;
  const [first, again, next] = await Promise.all([1, 1, 2].map((generation) => reader.read(version(generation))));
  reader.forget(metadata.uid);
  assert.deepEqual([again === first, next === first, (await reader.read(version(2))) === next], [true, false, false]);
});

it('a sweep with successive halving is rejected if a stage sets steps instead of epochs', async () => {
  const said = async (spec: object) =>
    Object(await sweepReader().read(overlaid(example, { metadata, spec }) as SweepObject)).message;
  const stages = [
    { name: 'head', trainable: ['head/**'], epochs: 1 },
    { name: 'blocks', trainable: ['head/**', 'last(1)'], epochs: null, steps: 5 },
  ];
  assert.match(
    await said({ job: { train: { schedule: { stages } } } }),
    /found a stage with `steps`; expected `epochs`/,
  );
  assert.match(await said({ atOnce: 0 }), /^spec\.atOnce: /);
});

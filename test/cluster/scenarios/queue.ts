// Jobs in a Kueue queue. First one job is scaled: it keeps training while it waits for more quota, and releases unused
// quota. Then two teams' jobs share the quota for one: the second reports that it is waiting and trains once the first
// is stopped, and the first later resumes from its checkpoint. Both must end with the same weights and release all
// quota. Needs the test/cluster/node cluster, the images from test/cluster/load, the operator and `test/cluster/kueue`.
// Two optional arguments name existing namespaces, which are not deleted.
// Usage: `node --import tsx test/cluster/scenarios/queue.ts`

import assert from 'node:assert/strict';
import { conditionOf, type FineTuneJob } from '@thaw/cluster/fine-tune-job.ts';
import { baseName, kueueLabels, labels } from '@thaw/cluster/names.ts';
import { apply, kubectl, readJob, until, untilCondition, watchJobs } from '../kubectl.ts';
import { smallJob } from '../small-job.ts';
import { brokenRules } from '../status-rules.ts';
import { requireNothingLeft } from './faults/disruptions.ts';

const queue = 'proof';
const spare = 'proof-spare';
const given = process.argv.slice(2);
const teams = [given[0] ?? 'queue-first', given[1] ?? 'queue-second'] as const;
const apiVersion = 'kueue.x-k8s.io/v1beta2';
const [soonSeconds, trainingSeconds, endSeconds] = [60, 600, 1800];
const say = (text: string): void => void process.stdout.write(`${text}\n`);

/** Sets the queue's CPU quota. A test job requests 150m, plus 100m per trainer. */
async function setQuota(cpu: string, spareLabels?: Readonly<Record<string, string>>): Promise<void> {
  const flavors = [
    { name: queue, cpu, nodeLabels: { 'kubernetes.io/os': 'linux' } },
    // A second flavor, which always has free quota.
    ...(spareLabels ? [{ name: spare, cpu: '8', nodeLabels: spareLabels }] : []),
  ];
  for (const { name, nodeLabels } of flavors) {
    await apply({ apiVersion, kind: 'ResourceFlavor', metadata: { name }, spec: { nodeLabels } }, 'default');
  }
  const quotas = flavors.map(({ name, cpu }) => {
    const quota = { cpu, memory: '16Gi', 'ephemeral-storage': '16Gi' };
    return { name, resources: Object.entries(quota).map(([name, nominalQuota]) => ({ name, nominalQuota })) };
  });
  const resourceGroups = [{ coveredResources: ['cpu', 'memory', 'ephemeral-storage'], flavors: quotas }];
  // The most eager policy shows that a job does not preempt itself.
  const spec = {
    namespaceSelector: {},
    resourceGroups,
    preemption: { withinClusterQueue: 'LowerOrNewerEqualPriority' },
  };
  await apply({ apiVersion, kind: 'ClusterQueue', metadata: { name: queue }, spec }, 'default');
}

async function begin(namespace: string, name = 'digits', changes?: Record<string, unknown>): Promise<FineTuneJob> {
  const local = { kind: 'LocalQueue', metadata: { name: queue }, spec: { clusterQueue: queue } };
  await apply({ apiVersion, ...local }, namespace);
  // The trainers of the short job are slow, so that it still trains when it is stopped.
  const job = await smallJob(name, changes, changes ? {} : { limits: { cpu: '250m' } });
  await apply({ ...job, metadata: { ...job.metadata, labels: { [kueueLabels.queue]: queue } } }, namespace);
  return readJob(namespace, name);
}

/** Reads a field of the job's Workload. */
async function workload({ metadata }: FineTuneJob, path: string): Promise<string> {
  return kubectl('get', 'workload', baseName(metadata), '-n', metadata.namespace, '-o', `jsonpath=${path}`);
}

function setActive({ metadata }: FineTuneJob, active: boolean, suffix = ''): Promise<string> {
  const patch = JSON.stringify({ spec: { active } });
  return kubectl(
    'patch',
    'workload',
    baseName(metadata) + suffix,
    '-n',
    metadata.namespace,
    '--type=merge',
    '-p',
    patch,
  );
}

function untilState({ metadata }: FineTuneJob, state: string, seconds: number): Promise<FineTuneJob> {
  return until(`${metadata.namespace} ${state}`, seconds, async () => {
    const found = await readJob(metadata.namespace, metadata.name);
    return found.status?.state === state ? found : undefined;
  });
}

/** Throws unless the job has nothing but its Workload. */
async function requireNoPods({ metadata: { namespace, uid } }: FineTuneJob): Promise<void> {
  assert.equal(await kubectl('get', 'pods', '-n', namespace, '-l', `${labels.uid}=${uid}`, '-o', 'name'), '');
}

async function complete(job: FineTuneJob): Promise<string> {
  const { status } = await untilCondition(job, 'Complete', endSeconds);
  await requireNothingLeft(job);
  const finished = '{.status.conditions[?(@.type=="Finished")].reason}';
  await until('a finished Workload', soonSeconds, async () => {
    return (await workload(job, finished)) === 'Succeeded' ? true : undefined;
  });
  return status?.result?.weightsDigest ?? '';
}

/** Waits until this much of the CPU quota is in use, across all flavors. */
async function untilTaken(cpu: string): Promise<void> {
  const path = 'jsonpath={.status.flavorsReservation[*].resources[?(@.name=="cpu")].total}';
  await until(`${cpu} of quota reserved`, trainingSeconds, async () => {
    const taken = (await kubectl('get', 'clusterqueue', queue, '-o', path)).split(' ').filter((one) => one !== '0');
    return (taken.join() || '0') === cpu ? true : undefined;
  });
}

/** Waits until the job is training and its Resizing condition matches. */
async function untilResizing({ metadata }: FineTuneJob, expected: RegExp): Promise<FineTuneJob> {
  const began = performance.now();
  return until(`Resizing ${expected}`, trainingSeconds, async () => {
    const found = await readJob(metadata.namespace, metadata.name);
    const { reason, message } = conditionOf(found, 'Resizing') ?? {};
    if (conditionOf(found, 'Running')?.status !== 'True' || !expected.test(`${reason}: ${message}`)) return undefined;
    say(`after ${Math.round((performance.now() - began) / 1000)} s: ${reason}: ${message}`);
    return found;
  });
}

async function scaleOneJob(): Promise<void> {
  const [namespace, name] = [teams[0], 'growing'];
  const scale = (replicas: number) => kubectl('scale', `ftj/${name}`, '-n', namespace, `--replicas=${replicas}`);
  const names = (kind: string) => kubectl('get', kind, '-n', namespace, '-l', `${labels.job}=${name}`, '-o', 'name');
  const untilAddition = (condition: string) => {
    const addition = `workload/${baseName(job.metadata)}-more-1`;
    return kubectl('wait', addition, '-n', namespace, `--for=condition=${condition}`, `--timeout=${trainingSeconds}s`);
  };
  const { train } = (await smallJob(name)).spec;
  const schedule = { stages: [{ name: 'head', trainable: ['head/**'], epochs: 2000 }] };
  await setQuota('350m');
  const job = await begin(namespace, name, { train: { ...(train as object), schedule } });
  await untilResizing(job, /^AsWanted: 2 of 2/);
  const pods = (await names('pods')).trim().split('\n');

  say('scaling to three trainers, with free quota only on other nodes');
  await setQuota('350m', { 'kubernetes.io/os': 'windows' });
  await scale(3);
  const waiting = await untilResizing(job, /^WaitingForQuota: 2 of 2 .* 1 more: .*insufficient unused quota/);
  await until('training progress', trainingSeconds, async () => {
    const { status } = await readJob(namespace, name);
    return (status?.progress?.step ?? 0) > (waiting.status?.progress?.step ?? 0) ? true : undefined;
  });
  await setQuota('450m');
  await untilResizing(job, /^AsWanted: 3 of 3/);
  await untilTaken('450m');
  await untilAddition('PodsReady');
  const grown = await names('pods');
  for (const pod of pods) assert.ok(grown.includes(pod), `${pod} was replaced`);

  say('revoking the additional quota');
  await setActive(job, false, '-more-1');
  await untilResizing(job, /^WaitingForQuota: 2 of 2 .* was deactivated/);
  await untilAddition('QuotaReserved=false');
  await untilTaken('350m');

  say('scaling below the initially admitted size, and up again');
  await scale(1);
  await untilTaken('250m');
  assert.doesNotMatch(await names('workloads'), /-more-/);
  await scale(2);
  await untilResizing(job, /^AsWanted: 2 of 2/);
  await untilTaken('350m');

  say('granting quota in a flavor that the trainers cannot use');
  await setQuota('350m', {});
  await scale(3);
  await untilResizing(job, /^WaitingForQuota: 2 of 2 .* other nodes/);
  await untilTaken('350m');
  const states = changes[0]?.seen.map(({ status }) => status?.state ?? '') ?? [];
  const sinceStart = states.slice(states.indexOf('Training'));
  assert.deepEqual(
    sinceStart.filter((state) => /Queued|Suspend/.test(state)),
    [],
  );

  say('evicting the job, which resumes with one Workload for all trainers');
  await setQuota('450m');
  await setActive(job, false);
  await untilState(job, 'Queued', trainingSeconds);
  await requireNoPods(job);
  await until('a Workload for three trainers', soonSeconds, async () => {
    return (await workload(job, '{.spec.podSets[?(@.name=="trainer")].count}')) === '3' ? true : undefined;
  });
  await setActive(job, true);
  await untilTaken('450m');
  assert.doesNotMatch(await names('workloads'), /-more-/);
  await kubectl('delete', 'ftj', name, '-n', namespace);
  await untilTaken('0');
}

async function shareRoom(): Promise<void> {
  await setQuota('500m');
  const first = await begin(teams[0]);
  await untilState(first, 'Training', trainingSeconds);
  const selectors = 'jsonpath={.items[*].spec.nodeSelector}';
  assert.match(
    await kubectl('get', 'pods', '-n', teams[0], '-l', `${labels.uid}=${first.metadata.uid}`, '-o', selectors),
    /^(\{"kubernetes.io\/arch":"amd64","kubernetes.io\/os":"linux"\} ?){4}$/,
  );
  const second = await begin(teams[1]);
  const waiting = await untilState(second, 'Queued', soonSeconds);
  const said = await until('a reason', soonSeconds, async () => {
    const { message = '' } = conditionOf(await readJob(teams[1], 'digits'), 'Running') ?? {};
    return /insufficient unused quota/.test(message) ? message : undefined;
  });
  await requireNoPods(waiting);
  say(`the second job is queued: ${said}`);

  await setActive(first, false);
  const stopped = await untilState(first, 'Queued', trainingSeconds);
  await requireNoPods(stopped);
  say(`the first job stopped at ${stopped.status?.progress?.percent} %: ${conditionOf(stopped, 'Running')?.message}`);
  await untilState(second, 'Training', trainingSeconds);
  await setActive(first, true);
  const digests = [await complete(second), await complete(first)];
  say(`both jobs are complete: ${digests.join(', ')}`);
  assert.equal(digests[0], digests[1]);
  if (process.env.EXPECTED_DIGEST) assert.equal(digests[0], process.env.EXPECTED_DIGEST);
}

async function clean(): Promise<void> {
  if (given.length === 0) await kubectl('delete', 'namespace', ...teams, '--ignore-not-found');
  for (const team of given)
    await kubectl('delete', 'ftj/digits', 'ftj/growing', `localqueue/${queue}`, '-n', team, '--ignore-not-found');
  await kubectl('delete', 'clusterqueue,resourceflavor', queue, spare, '--ignore-not-found');
}

await clean();
if (given.length === 0) for (const team of teams) await kubectl('create', 'namespace', team);
const changes = teams.map((team) => watchJobs(team));
try {
  await scaleOneJob();
  await shareRoom();
  for (const { seen } of changes) assert.deepEqual(brokenRules(seen), []);
  const used = 'jsonpath={.status.flavorsUsage[*].resources[*].total}';
  await until('release of all quota', soonSeconds, async () => {
    return /^(0 ?)+$/.test(await kubectl('get', 'clusterqueue', queue, '-o', used)) ? true : undefined;
  });
  say('all quota is released');
} finally {
  for (const { stop } of changes) stop();
  await clean();
}

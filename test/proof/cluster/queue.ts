// Two jobs of two teams in a queue of Kueue's that has room for one: the second waits and says so, trains when somebody stops the
// first, and the first goes on from what it had stored. Both end with the same weights, and nothing is taken any more. By hand, on
// the node of test/cluster/node with the images of test/cluster/load and the operator: `test/cluster/kueue`, then
// `node --import tsx test/proof/cluster/queue.ts`.

import assert from 'node:assert/strict';
import type { FineTuneJob } from '@thaw/common/cluster/fine-tune-job.ts';
import { conditionOf } from '@thaw/common/cluster/fine-tune-job.ts';
import { baseName, kueueLabels, labels } from '@thaw/common/cluster/names.ts';
import { apply, kubectl, readJob, until, untilCondition, watchJobs } from '../../cluster/kubectl.ts';
import { smallJob } from '../../cluster/small-job.ts';
import { brokenRules } from '../../cluster/status-rules.ts';
import { requireNothingLeft } from './losses.ts';

const queue = 'proof';
const teams = ['queue-first', 'queue-second'] as const;
const apiVersion = 'kueue.x-k8s.io/v1beta2';
const [soonSeconds, trainingSeconds, endSeconds] = [60, 600, 1800];
const say = (text: string): void => void process.stdout.write(`${text}\n`);

/** A job of the tests asks for 350m: two trainers, a coordinator and a broker. */
const quota = { cpu: '500m', memory: '16Gi', 'ephemeral-storage': '16Gi' };
const resources = Object.entries(quota).map(([name, nominalQuota]) => ({ name, nominalQuota }));
const clusterObjects = [
  {
    kind: 'ResourceFlavor',
    metadata: { name: queue },
    spec: { nodeLabels: { 'kubernetes.io/os': 'linux' } },
  },
  {
    kind: 'ClusterQueue',
    metadata: { name: queue },
    spec: {
      namespaceSelector: {},
      resourceGroups: [{ coveredResources: Object.keys(quota), flavors: [{ name: queue, resources }] }],
    },
  },
];

async function begin(namespace: string): Promise<FineTuneJob> {
  await kubectl('create', 'namespace', namespace);
  const local = { kind: 'LocalQueue', metadata: { name: queue }, spec: { clusterQueue: queue } };
  await apply({ apiVersion, ...local }, namespace);
  // Its trainers are slow, so that the first job still trains when it is stopped.
  const job = await smallJob('digits', {}, { limits: { cpu: '250m' } });
  await apply({ ...job, metadata: { ...job.metadata, labels: { [kueueLabels.queue]: queue } } }, namespace);
  return readJob(namespace, 'digits');
}

/** Reads a field of the job's Workload. */
async function workload({ metadata }: FineTuneJob, path: string): Promise<string> {
  return kubectl('get', 'workload', baseName(metadata), '-n', metadata.namespace, '-o', `jsonpath=${path}`);
}

function setActive({ metadata }: FineTuneJob, active: boolean): Promise<string> {
  const patch = JSON.stringify({ spec: { active } });
  return kubectl('patch', 'workload', baseName(metadata), '-n', metadata.namespace, '--type=merge', '-p', patch);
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
  await until('a Workload that is finished', soonSeconds, async () => {
    return (await workload(job, finished)) === 'Succeeded' ? true : undefined;
  });
  return status?.result?.weightsDigest ?? '';
}

async function clean(): Promise<void> {
  await kubectl('delete', 'namespace', ...teams, '--ignore-not-found');
  await kubectl('delete', 'clusterqueue,resourceflavor', queue, '--ignore-not-found');
}

await clean();
for (const object of clusterObjects) await apply({ apiVersion, ...object }, 'default');
const changes = teams.map((team) => watchJobs(team));
try {
  const first = await begin(teams[0]);
  await untilState(first, 'Training', trainingSeconds);
  const selectors = 'jsonpath={.items[*].spec.nodeSelector}';
  assert.match(
    await kubectl('get', 'pods', '-n', teams[0], '-o', selectors),
    /^(\{"kubernetes.io\/arch":"amd64","kubernetes.io\/os":"linux"\} ?){4}$/,
  );
  const second = await begin(teams[1]);
  const waiting = await untilState(second, 'Queued', soonSeconds);
  const said = await until('a reason', soonSeconds, async () => {
    const { message = '' } = conditionOf(await readJob(teams[1], 'digits'), 'Running') ?? {};
    return /insufficient unused quota/.test(message) ? message : undefined;
  });
  await requireNoPods(waiting);
  say(`the second waits: ${said}`);

  await setActive(first, false);
  const stopped = await untilState(first, 'Queued', trainingSeconds);
  await requireNoPods(stopped);
  say(`the first is stopped at ${stopped.status?.progress?.percent} %: ${conditionOf(stopped, 'Running')?.message}`);
  await untilState(second, 'Training', trainingSeconds);
  await setActive(first, true);
  const digests = [await complete(second), await complete(first)];
  say(`both are complete: ${digests.join(', ')}`);
  assert.equal(digests[0], digests[1]);
  if (process.env.EXPECTED_DIGEST) assert.equal(digests[0], process.env.EXPECTED_DIGEST);
  for (const { seen } of changes) assert.deepEqual(brokenRules(seen), []);
  const used = 'jsonpath={.status.flavorsUsage[*].resources[*].total}';
  await until('a queue in which nothing is taken', soonSeconds, async () => {
    return /^(0 ?)+$/.test(await kubectl('get', 'clusterqueue', queue, '-o', used)) ? true : undefined;
  });
  say('nothing of the quota is taken');
} finally {
  for (const { stop } of changes) stop();
  await clean();
}

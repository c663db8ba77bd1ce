// A video job in a Kueue queue for CPUs, memory and two GPU models. Its CPU nodes arrive after the timeout, and then its
// quota grows. After a preemption, it must return to its own GPU model although the other one is free. The GPU nodes are
// fake, so its trainers only pretend to be ready. Requires an installed operator and `test/cluster/kueue`.
// Usage: `node --import tsx test/cluster/scenarios/gpu-models.ts`

import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { conditionOf } from '@thaw/cluster/fine-tune-job.ts';
import { kueueLabels, labels } from '@thaw/cluster/names.ts';
import { architectureSelector, ownArchitecture } from '@thaw/cluster/restricted-pod.ts';
import { apiVersion, jobKind } from '@thaw/job/schema/job.ts';
import { gpuNodes, nodeObject } from '@thaw/operator/testing/cloud-nodes.ts';
import { tinyVideos } from '../../../bench/large-video/scenarios.ts';
import { writeClipModel } from '../../support/fixtures/clip-models.ts';
import { startSimulatedBucket } from '../../support/s3/simulated-bucket.ts';
import { apply, kubectl, podsOf, readJob, until } from '../kubectl.ts';
import { host } from '../seaweed.ts';
import { jobName, prepareTrial, say } from './preprocessing/trial.ts';

const [namespace, queue] = [`gpu-models-${process.pid}`, 'gpu-models'];
const [clips, waitSeconds] = [400, 300];
const [models, modelLabel, gpu] = [['l4', 't4'], 'nvidia.com/gpu.product', 'nvidia.com/gpu'];
const kueue = { apiVersion: 'kueue.x-k8s.io/v1beta2', metadata: { name: queue } };
const small = { requests: { cpu: '100m', memory: '256Mi' } };
const job = {
  apiVersion,
  kind: jobKind,
  metadata: { name: jobName, labels: { [kueueLabels.queue]: queue } },
  spec: {
    task: 'videoClassification',
    model: { source: 'file:model', input: { frames: 4, size: 24, sampling: 'uniform', segments: 1 } },
    data: { source: 's3://data/clips' },
    train: { schedule: { preset: 'lp-lora', epochs: 1 } },
    trainers: { gpus: 1, replicas: 1, resources: small },
    preprocessing: {
      replicas: 2,
      timeoutSeconds: 30,
      nodeSelector: { pool: 'cpu' },
      resources: { requests: { cpu: '400m' } },
    },
    coordinator: { envFrom: [{ secretRef: { name: 's3' } }], resources: small },
  },
};

const trainers = () => podsOf(namespace, `${labels.role}=trainer`);
const patchStatus = (status: object, ...object: string[]) =>
  kubectl(
    'patch',
    '-n',
    namespace,
    ...object,
    '--subresource=status',
    '--type=merge',
    '-p',
    JSON.stringify({ status }),
  );
const waitFor = (what: string, holds: () => Promise<unknown>) =>
  until(what, waitSeconds, async () => ((await holds()) ? true : undefined));

function setQuota(cpu: string): Promise<string> {
  const quota = (name: string, nominalQuota: string) => ({ name, nominalQuota });
  const resourceGroups = [
    {
      coveredResources: ['cpu', 'memory'],
      flavors: [{ name: queue, resources: [quota('cpu', cpu), quota('memory', '16Gi')] }],
    },
    { coveredResources: [gpu], flavors: models.map((name) => ({ name, resources: [quota(gpu, '1')] })) },
  ];
  const spec = { namespaceSelector: {}, resourceGroups, preemption: { withinClusterQueue: 'LowerPriority' } };
  return apply({ ...kueue, kind: 'ClusterQueue', spec }, namespace);
}

/** Does the work of the fake nodes' kubelets once. */
async function actAsKubelets(): Promise<void> {
  const now = new Date().toISOString();
  const conditions = [{ type: 'Ready', status: 'True', lastHeartbeatTime: now }];
  for (const name of models) await patchStatus({ conditions }, 'node', name);
  const ending = 'jsonpath={.items[?(@.metadata.deletionTimestamp)].metadata.name}';
  const ended = await kubectl('get', 'pods', '-n', namespace, '-l', `${labels.role}=trainer`, '-o', ending);
  if (ended) await kubectl('delete', 'pods', '-n', namespace, '--force', ...ended.split(' '));
  for (const { metadata, spec, status } of await trainers()) {
    if (!spec?.nodeName || status?.phase === 'Running') continue;
    const container = { name: 'trainer', image: '', imageID: '', ready: true, restartCount: 0, state: { running: {} } };
    const running = {
      phase: 'Running',
      conditions: [{ type: 'Ready', status: 'True' }],
      containerStatuses: [container],
    };
    await patchStatus(running, 'pod', metadata?.name ?? '');
  }
}

async function addGpuNode(name: string): Promise<void> {
  const metadata = { name, labels: { [modelLabel]: name, ...architectureSelector(ownArchitecture) } };
  const allocatable = { ...gpuNodes.gke.allocatable, pods: '58' };
  await apply(
    { ...nodeObject(name, gpuNodes.gke), metadata, status: { allocatable, capacity: allocatable } },
    namespace,
  );
  const spec = { nodeLabels: { [modelLabel]: name } };
  await apply({ ...kueue, kind: 'ResourceFlavor', metadata: { name }, spec }, namespace);
}

const untilTrainer = (except?: string) =>
  until('a running trainer', waitSeconds, async () =>
    (await trainers()).find(({ metadata, status }) => metadata?.name !== except && status?.phase === 'Running'),
  );

/** Takes the job's GPU with a higher priority. */
function preempt(): Promise<string> {
  const containers = [{ name: 'urgent', image: 'none', resources: { requests: { [gpu]: 1 }, limits: { [gpu]: 1 } } }];
  const podSets = [
    { name: 'main', count: 1, template: { spec: { containers, nodeSelector: { [modelLabel]: 'l4' } } } },
  ];
  return apply({ ...kueue, kind: 'Workload', spec: { queueName: queue, priority: 100, podSets } }, namespace);
}

const cwd = await mkdtemp(path.join(tmpdir(), 'thaw-gpu-models-'));
await writeClipModel(path.join(cwd, 'model'), 'V-JEPA 2');
const videos = await tinyVideos(cwd, 5);
const bucket = await startSimulatedBucket({ clips, classes: 4, videos, clipBytes: 3e4, latencyMilliseconds: 0, host });
const trial = await prepareTrial({ namespace, cwd, job, s3: { ...bucket.env, AWS_EC2_METADATA_DISABLED: 'true' } });
const kubelets = setInterval(() => void actAsKubelets().catch(() => undefined), 5000);
const read = () => readJob(namespace, jobName);
try {
  for (const name of models) await addGpuNode(name);
  await apply({ ...kueue, kind: 'ResourceFlavor' }, namespace);
  // The broker, the coordinator, the trainer and one preprocessing pod.
  await setQuota('850m');
  await apply({ ...kueue, kind: 'LocalQueue', spec: { clusterQueue: queue } }, namespace);
  await trial.apply();
  await trial.untilReason('TrainersBlocked', 'Accepted');
  assert.match(await trial.untilReason('Preprocessing', 'LeftToTrainers'), /Unschedulable/);
  const first = await untilTrainer();
  say(`the first trainer is on ${first.spec?.nodeName}, and ${(await trial.copies()).length} copies exist`);

  await kubectl('label', 'node', 'node', 'pool=cpu');
  await trial.untilCopies(1);
  const preprocessors = async () => (await podsOf(namespace, `${labels.role}=preprocessor`)).length;
  assert.equal(await preprocessors(), 1);
  await setQuota('2');
  await waitFor('a second preprocessing pod', async () => (await preprocessors()) === 2);
  say(await trial.inNamespace('get', 'workloads'));
  await trial.untilReason('Preprocessing', 'CopiesDone');
  const made = new Set((await trial.copies()).map(({ sample }) => sample)).size;
  say(`pods on the late node made ${made} copies of ${clips} videos, with ${bucket.counts.downloads} downloads`);
  assert.ok(made >= 0.8 * clips);

  assert.deepEqual((await read()).status?.gpuModel?.nodeLabels, { [modelLabel]: 'l4' });
  assert.equal((await untilTrainer()).metadata?.name, first.metadata?.name, 'the first trainer was not restarted');
  await trial.inNamespace('delete', 'pod', first.metadata?.name ?? '', '--force');
  const second = await untilTrainer(first.metadata?.name);
  assert.match(JSON.stringify(second.spec?.affinity?.nodeAffinity), /gpu\.product.*l4/);

  await preempt();
  await waitFor('a wait for quota', async () => {
    const found = await read();
    return found.status?.state === 'Queued' && /flavor t4/.test(conditionOf(found, 'Running')?.message ?? '');
  });
  say(`preempted: ${conditionOf(await read(), 'Running')?.message}`);
  const copying = trial.podsSeen('preprocessor').length;
  await trial.inNamespace('delete', 'workload', queue);
  say(`readmitted on ${(await untilTrainer(second.metadata?.name)).spec?.nodeName}`);
  assert.deepEqual([...new Set(trial.podsSeen('trainer').flatMap(({ spec }) => spec?.nodeName ?? []))], ['l4']);
  assert.equal(trial.podsSeen('preprocessor').length, copying, 'no copies are missing');
} finally {
  clearInterval(kubelets);
  bucket.close();
  await trial.close();
  await kubectl('label', 'node', 'node', 'pool-');
  await kubectl('delete', 'nodes,resourceflavors', ...models, '--wait=false', '--ignore-not-found');
  await kubectl('delete', 'clusterqueue,resourceflavor', queue, '--wait=false', '--ignore-not-found');
  await rm(cwd, { recursive: true, force: true });
}

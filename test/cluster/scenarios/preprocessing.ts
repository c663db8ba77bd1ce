// A staged job on real videos in a real S3 server, with preprocessing pods. Every case must end with the weights of a
// local run. Needs the images from test/cluster/load and `weed` on PATH, and installs the operator. The case `queue`
// runs only if it is named, and needs `test/cluster/kueue`.
// Usage: `node --import tsx test/cluster/scenarios/preprocessing.ts FOLDER [CASE…]`, where FOLDER has short
// videos in train/CLASS, valid/CLASS and test/CLASS. The bound on downloads holds for 471 training videos but not for
// 160, because the determinism check and the deleted pod download a fixed number again.

import assert from 'node:assert/strict';
import { mkdir, mkdtemp, readdir, rm, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { kueueLabels, labels, type PodRole } from '@thaw/cluster/names.ts';
import { sumOf } from '@thaw/common/data/sum.ts';
import { apiVersion, jobKind } from '@thaw/job/schema/job.ts';
import { repositoryRoot } from '../../../packages/setup/locations.mjs';
import { reportIn } from '../../support/determinism.ts';
import { writeClipModel } from '../../support/fixtures/clip-models.ts';
import { thawOutput } from '../../support/thaw-process.ts';
import { apply, clusterEnvironment, kubectl, podsOf, until } from '../kubectl.ts';
import { startSeaweed } from '../seaweed.ts';
import { type Download, startCountingProxy } from './preprocessing/counting-proxy.ts';
import { jobName, prepareTrial, say, type Trial, waitSeconds } from './preprocessing/trial.ts';

const [videos = assert.fail('expected a folder of videos'), ...named] = process.argv.slice(2);
// All pods share the node's few CPUs.
const requests = { cpu: '100m', memory: '256Mi' };

function jobWith(preprocessing: object = {}, metadata: object = {}) {
  const spec = {
    task: 'videoClassification',
    // The determinism check downloads one block of clips: 8 at this size, 32 at the model's own, and 2 for a real model.
    model: { source: 'file:model', input: { frames: 4, size: 64, sampling: 'uniform', segments: 1 } },
    data: { source: 's3://videos/clips' },
    train: { schedule: { preset: 'lp-lora', epochs: 1 } },
    trainers: { replicas: 1, resources: { requests: { cpu: '500m' } } },
    preprocessing: { replicas: 2, resources: { requests }, ...preprocessing },
    coordinator: { envFrom: [{ secretRef: { name: 's3' } }] },
  };
  return { apiVersion, kind: jobKind, metadata: { name: jobName, ...metadata }, spec };
}

async function sizesIn(split: string): Promise<number[]> {
  const entries = await readdir(path.join(videos, split), { recursive: true, withFileTypes: true });
  const files = entries.filter((entry) => entry.isFile()).map(({ parentPath, name }) => path.join(parentPath, name));
  return Promise.all(files.map(async (file) => (await stat(file)).size));
}

/** The coordinator measures 16 training videos and inspects 8. Its report shows up to 20 suspicious ones and 8 duplicates. */
const coordinatorVideosMax = 16 + 8 + 20 + 8;
const trainSizes = await sizesIn('train');
const samples = trainSizes.length + (await sizesIn('valid')).length;

async function requireLateTrainers(trial: Trial): Promise<void> {
  const [first = assert.fail('no trainer pod')] = trial.podsSeen('trainer');
  // The timestamp is rounded down to seconds.
  const createdAt = new Date(first.metadata?.creationTimestamp ?? '').getTime() + 1000;
  const made = new Set((await trial.copies()).filter(({ at }) => at < createdAt).map(({ sample }) => sample));
  say(`${made.size} of ${samples} copies existed when the first trainer pod was created`);
  assert.ok(made.size >= 0.9 * samples);
}

function downloadsOf(trial: Trial, role: PodRole): Download[] {
  const addresses = new Set(trial.podsSeen(role).map(({ status }) => status?.podIP));
  return bucket.downloads.filter(({ client }) => addresses.has(client));
}

async function losePod(trial: Trial): Promise<void> {
  await trial.apply();
  await trial.untilCopies(0.25 * samples);
  const [pod] = await podsOf(trial.namespace, `${labels.role}=preprocessor`);
  await trial.inNamespace('delete', 'pod', pod?.metadata?.name ?? '', '--wait=false');
  assert.ok((await trial.copies()).length < 0.8 * samples, 'the pods must still be working');
  await trial.untilReason('Preprocessing', 'CopiesDone');
  await trial.complete();
  await requireLateTrainers(trial);
  const times = (downloads: readonly Download[]): number => {
    const ofTraining = downloads.filter(({ object }) => object.startsWith('videos/clips/train/'));
    return sumOf(ofTraining.map(({ bytes }) => bytes)) / sumOf(trainSizes);
  };
  const roles = ['preprocessor', 'trainer', 'coordinator'] as const;
  const [pods = 0, trainers = 0, coordinator = 0] = roles.map((role) => times(downloadsOf(trial, role)));
  const parts = [pods, trainers, coordinator].map((part, at) => `${part.toFixed(3)} by ${roles[at]}s`).join(', ');
  const total = times(bucket.downloads);
  say(`${trainSizes.length} training videos were downloaded ${total.toFixed(3)} times on average: ${parts}`);
  assert.ok(pods >= 1 && total - coordinator <= 1.1, parts);
  const largest = trainSizes.toSorted((a, b) => b - a).slice(0, coordinatorVideosMax);
  assert.ok(coordinator <= sumOf(largest) / sumOf(trainSizes), parts);
  const warnings = await trial.inNamespace(
    'get',
    'events',
    '--field-selector=type=Warning,involvedObject.kind=FineTuneJob',
  );
  assert.equal(warnings, '');
}

/** The namespace's quota also rejects trainers at first, which must be reported before one exists. */
async function stayPending(trial: Trial): Promise<void> {
  await trial.inNamespace('create', 'quota', 'small', '--hard=requests.cpu=500m');
  await trial.apply();
  assert.match(await trial.untilReason('TrainersBlocked', 'QuotaExceeded'), /requests\.cpu/);
  assert.match(await trial.untilReason('Preprocessing', 'Unschedulable'), /node affinity\/selector/);
  assert.deepEqual(trial.podsSeen('trainer'), []);
  await trial.inNamespace('delete', 'quota', 'small');
  assert.match(await trial.untilReason('Preprocessing', 'LeftToTrainers'), /Unschedulable/);
  await trial.complete();
}

async function applyAgain(trial: Trial): Promise<void> {
  await trial.apply();
  await trial.untilCopies(0.4 * samples);
  await trial.inNamespace('delete', 'ftj', jobName);
  await trial.inNamespace('wait', 'pods', '--for=delete', '-l', labels.job, '--timeout=5m');
  const finished = new Set((await trial.copies()).map(({ sample }) => sample));
  assert.ok(finished.size < 0.9 * samples, 'the job must be deleted before its trainers start');
  bucket.downloads.length = 0;
  await trial.apply();
  await trial.complete();
  await requireLateTrainers(trial);
  const read = new Set(downloadsOf(trial, 'preprocessor').map(({ object }) => object));
  say(`${finished.size} of ${samples} copies were finished; the new pods downloaded ${read.size} videos`);
  assert.ok(read.size > 0 && read.size <= samples - finished.size);
  assert.equal((await trial.copies()).filter(({ sample }) => finished.has(sample)).length, finished.size);
}

const queue = 'preprocessing';
const kueue = { apiVersion: 'kueue.x-k8s.io/v1beta2', metadata: { name: queue } };

function setQuota(cpu: string): Promise<string> {
  const quota = Object.entries({ cpu, memory: '16Gi' });
  const flavors = [{ name: queue, resources: quota.map(([name, nominalQuota]) => ({ name, nominalQuota })) }];
  const resourceGroups = [{ coveredResources: quota.map(([name]) => name), flavors }];
  return apply({ ...kueue, kind: 'ClusterQueue', spec: { namespaceSelector: {}, resourceGroups } }, 'default');
}

/** The quota fits the job's 650m only after the broker and the coordinator have released their first 150m. */
async function waitInQueue(trial: Trial): Promise<void> {
  const workloads = () => trial.inNamespace('get', 'workloads', '-o', 'jsonpath={.items[*].spec.podSets[*].name}');
  await apply({ ...kueue, kind: 'ResourceFlavor' }, 'default');
  await setQuota('650m');
  await apply({ ...kueue, kind: 'LocalQueue', spec: { clusterQueue: queue } }, trial.namespace);
  await trial.apply();
  await trial.untilCopies(0.25 * samples);
  assert.equal(await workloads(), 'broker coordinator preprocessor preprocessor');
  const pods = await podsOf(trial.namespace, `${labels.role}=preprocessor`);
  assert.equal(pods.length, 2, 'Kueue admits two of the three pods');
  await until('the trainers', waitSeconds, async () => trial.podsSeen('trainer')[0]);
  assert.equal(await workloads(), 'broker coordinator trainer');
  await trial.complete();
  await requireLateTrainers(trial);
  const states = trial.history.map(({ status }) => status?.state).filter((state, at, all) => state !== all[at - 1]);
  say(`states: ${states.join(' ')}`);
  assert.match(states.join(' '), /Preprocessing Gathering Suspending .*Training/);
  await kubectl('delete', 'clusterqueue,resourceflavor', queue, '--wait=false');
}

const inQueue = { labels: { [kueueLabels.queue]: queue } };
const cases = {
  lost: { run: losePod, job: jobWith() },
  pending: { run: stayPending, job: jobWith({ nodeSelector: { pool: 'none' }, timeoutSeconds: 30 }) },
  again: { run: applyAgain, job: jobWith() },
  queue: {
    run: waitInQueue,
    job: jobWith({ replicas: 3, resources: { requests: { ...requests, cpu: '200m' } } }, inQueue),
  },
};
const chosen = named.length > 0 ? named : ['lost', 'pending', 'again'];
for (const name of chosen)
  assert.ok(Object.hasOwn(cases, name), `found the case ${name}; expected ${Object.keys(cases)}`);

const cwd = await mkdtemp(path.join(tmpdir(), 'thaw-preprocessing-'));
await mkdir(path.join(cwd, 'server'));
const server = await startSeaweed(path.join(cwd, 'server'), videos);
const bucket = await startCountingProxy(server.AWS_ENDPOINT_URL);
const s3 = { ...server, AWS_ENDPOINT_URL: bucket.endpoint, AWS_EC2_METADATA_DISABLED: 'true' };

/** A rolled-back stage leaves no trace in the weights, so the states of all epochs are compared too. */
async function digestsIn(out: string) {
  const { weightsDigest, stages } = await reportIn(cwd, out);
  return { weightsDigest, epochs: stages.flatMap(({ history }) => history.map(({ stateDigest }) => stateDigest)) };
}

const failed: string[] = [];
try {
  await writeClipModel(path.join(cwd, 'model'), 'V-JEPA 2');
  await writeFile(path.join(cwd, 'job.yaml'), JSON.stringify(jobWith()));
  const onCluster = { cwd, env: clusterEnvironment };
  await thawOutput(['k8s', 'install', '--overlay', path.join(repositoryRoot, 'deploy/k8s/overlays/dev')], onCluster);
  for (const [name, { run, job }] of Object.entries(cases).filter(([name]) => chosen.includes(name))) {
    say(`case ${name}`);
    const trial = await prepareTrial({ namespace: `preprocessing-${name}-${process.pid}`, cwd, job, s3 });
    bucket.downloads.length = 0;
    try {
      await run(trial);
      await thawOutput(['results', jobName, '-n', trial.namespace, '--out', name], onCluster);
      say(`${name}: ${(await digestsIn(name)).weightsDigest}`);
    } catch (error) {
      say(`${name} FAILED: ${error instanceof Error ? error.stack : error}`);
      failed.push(name);
    } finally {
      await trial.close();
    }
  }
  await thawOutput(['run', 'job.yaml', '--out', 'local'], { cwd, env: s3 });
  const local = await digestsIn('local');
  for (const name of chosen) if (!failed.includes(name)) assert.deepEqual(await digestsIn(name), local, name);
  say(`local: ${local.weightsDigest}; the weights and all ${local.epochs.length} epochs are identical`);
  assert.deepEqual(failed, []);
} finally {
  await rm(cwd, { recursive: true, force: true });
}

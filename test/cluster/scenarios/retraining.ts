// Scheduled retraining on the test/cluster/node cluster, with an installed operator. By default it follows a tiny job
// through its schedule while its model is served, in a few minutes. With `clips` it measures a second run with 10% new
// clips, in 40 minutes on one core.
// Usage: `node --import tsx test/cluster/scenarios/retraining.ts [clips]`

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { cp, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { promisify } from 'node:util';
import { conditionOf, type RepeatStatus } from '@thaw/common/cluster/fine-tune-job.ts';
import { cacheDirectory } from '@thaw/common/environment/cache-directory.ts';
import { folderOf, locate } from '@thaw/datasets/locate-source.ts';
import { stringify } from 'yaml';
import { repositoryRoot } from '../../../services/setup/locations.mjs';
import { apply, clusterEnvironment, kubectl, readJob, until, watchObjects } from '../../cluster/kubectl.ts';
import { reportIn } from '../../support/determinism.ts';
import { writeDiscs } from '../../support/fixtures/discs.ts';
import { writeTinyModel } from '../../support/fixtures/tiny-model.ts';

const isOfClips = process.argv[2] === 'clips';
const namespace = isOfClips ? 'nights-clips' : 'nights';
const folder = await mkdtemp(path.join(tmpdir(), 'thaw-nights-'));
const at = (...parts: string[]): string => path.join(folder, ...parts);
const resources = { requests: { cpu: '50m', memory: '256Mi', 'ephemeral-storage': '100Mi' } };
const seldom = '0 2 29 2 *';

async function thaw(...args: readonly string[]): Promise<string> {
  const options = { cwd: folder, env: clusterEnvironment };
  return (await promisify(execFile)(path.join(repositoryRoot, 'thaw'), args, options)).stdout;
}

const there = (...args: readonly string[]) => thaw(...args, '-n', namespace);
const statusOf = async () => (await readJob(namespace, 'job')).status;
const change = (spec: object) =>
  kubectl('patch', 'ftj/job', '-n', namespace, '--type=merge', '-p', JSON.stringify({ spec }));

async function upload(rows: readonly string[]): Promise<void> {
  await writeFile(at('today.csv'), `${rows.join('\n')}\n`);
  await there('upload', 'job.yaml');
}

/** Waits for a run after `before` to finish. */
async function runAfter(before: string | undefined, seconds = 600): Promise<RepeatStatus> {
  const repeat = await until('the end of a run', seconds, async () => {
    const found = (await statusOf())?.repeat;
    return found?.lastRun !== before && found?.isUnderWay === false ? found : undefined;
  });
  console.log(repeat.lastEnd);
  return repeat;
}

async function schedule(): Promise<void> {
  await writeTinyModel(at('model'));
  await writeDiscs(folder, { count: 300 });
  const [head = '', ...all] = (await readFile(at('discs.csv'), 'utf8')).trim().split('\n');
  const rows = [head, ...all.toSorted((a, b) => Number(a.split(',')[1]) - Number(b.split(',')[1]))];
  const job = {
    ...{
      task: 'regression',
      model: { source: 'file:model', input: { preset: 'tf' } },
      data: { source: 'file:today.csv', shards: 2 },
    },
    train: { microBatch: 4, schedule: { stages: [{ name: 'top', trainable: ['head/**', 'last(1)'], epochs: 12 }] } },
    ...{ trainers: { resources }, repeat: { schedule: seldom, keep: 1 } },
  };
  await writeFile(at('job.yaml'), stringify(job));
  await upload(rows.slice(0, 120));
  await apply(await thaw('k8s', 'manifest', 'job.yaml'), namespace);
  const first = await runAfter(undefined);
  const ask = await served();
  const answers = [await ask()];
  const asking = until('a changed prediction', 900, async () => {
    answers.push(await ask().catch((error: unknown) => `lost: ${error}`));
    return answers.at(-1) !== answers[0] || undefined;
  });

  await upload(rows);
  await change({ repeat: { schedule: '* * * * *' } });
  await until('a scheduled run', 90, async () => (await statusOf())?.repeat?.isUnderWay || undefined);
  await change({ repeat: { schedule: seldom } });
  await kubectl('scale', 'ftj/job', '-n', namespace, '--replicas=2');
  await kubectl('delete', 'pod', '-n', 'thaw-system', '--all');
  const second = await runAfter(first.lastRun);
  assert.equal(second.served, second.lastRun);
  assert.equal((await readJob(namespace, second.served ?? '')).spec.trainers.replicas, 2);
  await asking;
  assert.doesNotMatch(answers.at(-1) ?? '', /^lost/);
  console.log(`the server switched to the new model after ${answers.length - 1} requests, with no failures`);

  await there('results', 'job', '--out', 'fetched');
  await thaw('run', 'job.yaml', '--out', 'here/job');
  const [fetched, here] = [await reportIn(at('fetched')), await reportIn(at('here', 'job'))];
  assert.deepEqual([fetched.name, fetched.weightsDigest], [second.served, here.weightsDigest]);
  assert.ok(fetched.featureCache && fetched.featureCache.computed < 300 - 100, 'cached features must be reused');
  console.log(`${fetched.weightsDigest}, identical to a local run`);

  assert.match(await there('run', 'job.yaml', '--kube'), /^not served +no better than/m);
  const third = await runAfter(second.lastRun);
  const listed = JSON.parse(await there('results', '--json')).map(({ name }: { name: string }) => name);
  const kept = ['job', second.served, third.lastRun];
  const names = await kubectl('get', 'ftj', '-n', namespace, '-o', 'jsonpath={..metadata.name}');
  assert.deepEqual([listed.sort(), names.split(' ')], [kept, kept]);
  console.log(await there('status', 'job', '--kube'), await kubectl('get', 'ftj', '-n', namespace, '-o', 'wide'));
  assert.match(await there('logs', 'job', '--kube'), /coordinator/);
  await there('suspend', 'job', '--kube');
  await assert.rejects(there('run', 'job.yaml', '--kube'), /spec\.suspend/);
  await there('resume', 'job', '--kube');
  await there('cancel', 'job', '--kube');
  assert.equal(conditionOf(await readJob(namespace, 'job'), 'Failed')?.reason, 'Cancelled');
  const warned = ['get', 'events', '-n', namespace, '--field-selector=type=Warning,source=thaw-operator', '-o'];
  console.log(`warnings: ${(await kubectl(...warned, 'jsonpath={..reason}')) || 'none'}`);
}

/** Serves the job's model, and returns a function that requests a prediction for one image. */
async function served(): Promise<() => Promise<string>> {
  await apply((await there('serve', 'job', '--kube', '--processes', '1')).replace('cpu: "1"', 'cpu: 50m'), namespace);
  await kubectl('rollout', 'status', 'deployment/job-serve', '-n', namespace, '--timeout=5m');
  const address = await kubectl('get', 'pod', '-n', namespace, '-l', 'app.kubernetes.io/name=thaw-serve', '-o', 'jsonpath={..podIP}'); // biome-ignore format: one line
  const body = await readFile(at('discs', '0001.png'));
  return async () => {
    const response = await fetch(`http://${address}:8080/predict`, { method: 'POST', body });
    assert.equal(response.status, 200);
    return response.text();
  };
}

/** Tracks the CPU time of the namespace's pods through cgroups. Returns a function that stops once they are gone. */
function countPodSeconds(): () => Promise<number> {
  const pods = watchObjects<{ metadata: { uid: string } }>('pods', namespace);
  const seconds = new Map<string, number>();
  const timer = setInterval(() => {
    for (const uid of new Set(pods.seen.map(({ metadata }) => metadata.uid)))
      seconds.set(uid, secondsOfPod(uid) ?? seconds.get(uid) ?? 0);
  }, 200);
  return async () => {
    const areGone = async () => (await kubectl('get', 'pods', '-n', namespace, '-o', 'name')) === '' || undefined;
    await until('deletion of all pods', 300, areGone);
    clearInterval(timer);
    pods.stop();
    return [...seconds.values()].reduce((sum, one) => sum + one, 0);
  };
}

/** Reads cgroup v1; null if the pod has no cgroup. */
function secondsOfPod(uid: string): number | null {
  try {
    const group = `/sys/fs/cgroup/cpuacct/thaw-k8s/node/kubepods/burstable/pod${uid}`;
    return Number(readFileSync(`${group}/cpuacct.usage`, 'utf8')) / 1e9;
  } catch {
    return null;
  }
}

async function clips(): Promise<void> {
  const places = { baseDirectory: folder, cacheDirectory: cacheDirectory(process.env) };
  await cp(await folderOf(await locate('example:camera-moves', 'data', places)), folder, { recursive: true });
  const rows = (await readFile(at('clips.csv'), 'utf8')).trim().split('\n');
  const job = {
    task: 'videoClassification',
    model: { source: 'hf:facebook/vjepa2-vitl-fpc64-256', input: { frames: 16, framesPerSecond: 15, size: 112 } },
    data: { source: 'file:today.csv', split: { group: 'path' }, shards: 2 },
    train: { microBatch: 8, schedule: { preset: 'linear-probe', epochs: 10 } },
    trainers: { replicas: 1, resources: { requests: { cpu: '700m' } } },
    repeat: { schedule: seldom },
  };
  await writeFile(at('job.yaml'), stringify(job));
  const seconds: number[] = [];
  let last: string | undefined;
  for (const night of [rows.filter((_, i) => i % 11 !== 1), rows]) {
    await upload(night);
    await countPodSeconds()();
    const counted = countPodSeconds();
    if (last === undefined) await apply(await thaw('k8s', 'manifest', 'job.yaml'), namespace);
    else await kubectl('annotate', 'ftj/job', '-n', namespace, 'thaw.dev/run-now=second');
    last = (await runAfter(last, 7200)).lastRun;
    seconds.push(await counted());
    console.log(`${night.length - 1} clips: ${seconds.at(-1)?.toFixed(0)} s of CPU time in its pods`);
  }
  const [first = 0, second = 0] = seconds;
  console.log(`the second run takes ${(second / first).toFixed(3)} of the first run's CPU time`);
  assert.ok(second > 0 && second <= first / 5);
}

try {
  await kubectl('create', 'namespace', namespace);
  await kubectl('label', 'namespace', namespace, 'pod-security.kubernetes.io/enforce=restricted');
  await (isOfClips ? clips() : schedule());
} finally {
  await kubectl('delete', 'namespace', namespace, '--ignore-not-found', '--wait=false');
  await rm(folder, { recursive: true });
}

// CPU time of scheduled retraining on Kubernetes: a first run on V-JEPA 2 features, then a second with 10% new clips.
// Needs the test/cluster/node cluster with an installed operator.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { cp, readFile, writeFile } from 'node:fs/promises';
import { cacheDirectory } from '@thaw/common/environment/cache-directory.ts';
import { folderOf, locate } from '@thaw/datasets/locate-source.ts';
import { stringify } from 'yaml';
import { apply, kubectl, until, watchObjects } from '../../test/cluster/kubectl.ts';
import { type RepeatingJob, seldom, withRepeatingJob } from '../../test/cluster/repeating-job.ts';
import type { BenchmarkOptions, Print } from '../harness/benchmark.ts';

const namespace = 'retraining-clips';

export async function benchRetraining(_: BenchmarkOptions, print: Print): Promise<object[]> {
  return withRepeatingJob(namespace, (job) => measure(job, print));
}

async function measure({ folder, at, thaw, upload, runAfter }: RepeatingJob, print: Print): Promise<object[]> {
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
    print(`${night.length - 1} clips: ${seconds.at(-1)?.toFixed(0)} s of CPU time in its pods`);
  }
  const [first = 0, second = 0] = seconds;
  print(`the second run takes ${(second / first).toFixed(3)} of the first run's CPU time`);
  assert.ok(second > 0 && second <= first / 5);
  return [{ firstCpuSeconds: first, secondCpuSeconds: second }];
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

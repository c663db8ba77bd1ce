// Drives a job with a `repeat` schedule, named `job`, in its own namespace of the test cluster.

import { execFile } from 'node:child_process';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { promisify } from 'node:util';
import type { RepeatStatus } from '@thaw/cluster/fine-tune-job.ts';
import { repositoryRoot } from '../../packages/setup/locations.mjs';
import { clusterEnvironment, kubectl, readJob, until } from './kubectl.ts';

/** A schedule that leaves it to the caller to start runs. */
export const seldom = '0 2 29 2 *';

export type RepeatingJob = ReturnType<typeof repeatingJob>;

/** Creates the namespace and a folder for `job.yaml` and its data, and removes both afterwards. */
export async function withRepeatingJob<T>(namespace: string, work: (job: RepeatingJob) => Promise<T>): Promise<T> {
  const folder = await mkdtemp(path.join(tmpdir(), 'thaw-retraining-'));
  try {
    await kubectl('create', 'namespace', namespace);
    await kubectl('label', 'namespace', namespace, 'pod-security.kubernetes.io/enforce=restricted');
    return await work(repeatingJob(namespace, folder));
  } finally {
    await kubectl('delete', 'namespace', namespace, '--ignore-not-found', '--wait=false');
    await rm(folder, { recursive: true });
  }
}

function repeatingJob(namespace: string, folder: string) {
  const at = (...parts: string[]): string => path.join(folder, ...parts);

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

  return { folder, at, thaw, there, statusOf, change, upload, runAfter };
}

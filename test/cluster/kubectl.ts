// kubectl wrappers and polling with timeouts, for the test cluster that test/cluster/node/up starts.

import { execFile, spawn } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { setTimeout as delay } from 'node:timers/promises';
import { promisify } from 'node:util';
import type { V1Pod } from '@kubernetes/client-node';
import { type ConditionType, conditionOf, type FineTuneJob } from '@thaw/cluster/fine-tune-job.ts';

export const state = process.env.THAW_K8S_STATE || '/tmp/thaw-k8s';
/** The environment for programs that connect to the test cluster. */
export const clusterEnvironment: NodeJS.ProcessEnv = {
  ...process.env,
  KUBECONFIG: `${state}/kubeconfig`,
  PATH: `${state}/bin:${process.env.PATH}`,
};

const outputBytesMax = 64 * 1024 * 1024;

/**
 * Returns the pid that owns the node's network namespace. Throws if no node is running, because its IP addresses could
 * then belong to another machine.
 */
export function nodeProcess(): number {
  const pid = existsSync(`${state}/pid`) ? readFileSync(`${state}/pid`, 'utf8').trim() : '';
  if (pid === '' || !existsSync(`/proc/${pid}`)) {
    throw new Error('found no test node on this machine; start it with test/cluster/node/up');
  }
  return Number(pid);
}

/** Returns kubectl's stdout. On failure, throws an error that contains its stderr. */
export async function kubectl(...args: readonly string[]): Promise<string> {
  nodeProcess();
  const options = { env: clusterEnvironment, maxBuffer: outputBytesMax };
  const { stdout } = await promisify(execFile)('kubectl', args, options);
  return stdout;
}

/** Applies a manifest, with extra `kubectl apply` flags. Throws the API server's error message. */
export function apply(manifest: unknown, namespace: string, ...flags: readonly string[]): Promise<string> {
  nodeProcess();
  return new Promise((resolve, reject) => {
    const args = ['apply', '-n', namespace, ...flags, '-f', '-'];
    const child = execFile('kubectl', args, { env: clusterEnvironment }, (error, stdout, stderr) => {
      if (error) reject(new Error(stderr));
      else resolve(stdout);
    });
    child.stdin?.end(typeof manifest === 'string' ? manifest : JSON.stringify(manifest));
  });
}

export async function readJob(namespace: string, name: string): Promise<FineTuneJob> {
  return JSON.parse(await kubectl('get', 'ftj', name, '-n', namespace, '-o', 'json')) as FineTuneJob;
}

/** The selected pods that are not being deleted. */
export async function podsOf(namespace: string, selector: string): Promise<readonly V1Pod[]> {
  const text = await kubectl('get', 'pods', '-n', namespace, '-l', selector, '-o', 'json');
  const { items } = JSON.parse(text) as { readonly items: readonly V1Pod[] };
  return items.filter(({ metadata }) => !metadata?.deletionTimestamp);
}

const pollMilliseconds = 500;

/** Polls until `poll` returns a value other than undefined. After `seconds`, throws an error that names `what`. */
export async function until<T>(what: string, seconds: number, poll: () => Promise<T | undefined>): Promise<T> {
  const end = performance.now() + seconds * 1000;
  for (;;) {
    const found = await poll().catch((error) => (error.isFinal ? Promise.reject(error) : undefined));
    if (found !== undefined) return found;
    if (performance.now() > end) throw new Error(`${what}: timed out after ${seconds} s`);
    await delay(pollMilliseconds);
  }
}

/** Resolves with the job when the condition is True. Throws as soon as the job has ended in another way. */
export function untilCondition(job: FineTuneJob, type: ConditionType, seconds: number): Promise<FineTuneJob> {
  const { namespace, name } = job.metadata;
  return until(`${namespace}/${name} ${type}`, seconds, async () => {
    const found = await readJob(namespace, name);
    const failed = conditionOf(found, 'Failed');
    if (failed && type !== 'Failed') throw Object.assign(new Error(failed.message), { isFinal: true });
    return conditionOf(found, type)?.status === 'True' ? found : undefined;
  });
}

export interface Watched<T> {
  readonly seen: T[];
  stop(): void;
}

/** Records every change to a namespace's jobs that the API server reports, until `stop` is called. */
export function watchJobs(namespace: string): Watched<FineTuneJob> {
  return watchObjects('ftj', namespace);
}

/** Watches the kubectl resource type `kind`, with extra `kubectl get` flags. */
export function watchObjects<T>(kind: string, namespace: string, ...flags: readonly string[]): Watched<T> {
  const seen: T[] = [];
  const args = ['get', kind, '-n', namespace, '--watch', '-o', 'json', ...flags];
  const begin = (): ReturnType<typeof spawn> => {
    const child = spawn('kubectl', args, { env: clusterEnvironment, stdio: ['ignore', 'pipe', 'ignore'] });
    let text = '';
    createInterface({ input: child.stdout }).on('line', (line) => {
      text += line;
      if (line !== '}') return; // objects are indented; a brace alone ends one
      seen.push(JSON.parse(text) as T);
      text = '';
    });
    // An API server restart ends the watch.
    child.once('close', () => {
      if (!isStopped) setTimeout(() => (current = begin()), pollMilliseconds);
    });
    return child;
  };
  let isStopped = false;
  let current = begin();
  return {
    seen,
    stop() {
      isStopped = true;
      current.kill();
    },
  };
}

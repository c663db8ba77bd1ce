// kubectl for tests, on the node that test/cluster/node/up has started: text in, text out, and waiting with a limit.

import { execFile, spawn } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { setTimeout as delay } from 'node:timers/promises';
import { promisify } from 'node:util';
import { type ConditionType, conditionOf, type FineTuneJob } from '@thaw/common/cluster/fine-tune-job.ts';

const state = process.env.THAW_K8S_STATE || '/tmp/thaw-k8s';
/** The environment of programs that speak to the node. */
export const clusterEnvironment: NodeJS.ProcessEnv = {
  ...process.env,
  KUBECONFIG: `${state}/kubeconfig`,
  PATH: `${state}/bin:${process.env.PATH}`,
};

const outputBytesMax = 64 * 1024 * 1024;

/** The process that has the node's network. Throws when none runs: its addresses could then be another machine's. */
export function nodeProcess(): number {
  const pid = existsSync(`${state}/pid`) ? readFileSync(`${state}/pid`, 'utf8').trim() : '';
  if (pid === '' || !existsSync(`/proc/${pid}`)) {
    throw new Error('found no test node on this machine; start it with test/cluster/node/up');
  }
  return Number(pid);
}

/** Resolves with its stdout. Throws with its stderr. */
export async function kubectl(...args: readonly string[]): Promise<string> {
  nodeProcess();
  const options = { env: clusterEnvironment, maxBuffer: outputBytesMax };
  const { stdout } = await promisify(execFile)('kubectl', args, options);
  return stdout;
}

/** Applies a manifest, with further flags of `kubectl apply`. Throws what the API server says of it. */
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

const pollMilliseconds = 500;

/** What `look` returns once it is not undefined. Throws after `seconds`, naming what was waited for. */
export async function until<T>(what: string, seconds: number, look: () => Promise<T | undefined>): Promise<T> {
  const end = performance.now() + seconds * 1000;
  for (;;) {
    const found = await look().catch(() => undefined);
    if (found !== undefined) return found;
    if (performance.now() > end) throw new Error(`${what}: not seen within ${seconds} s`);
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

/** Every change of the jobs of a namespace, as the API server tells them, until `stop`. */
export function watchJobs(namespace: string): Watched<FineTuneJob> {
  return watchObjects('ftj', namespace);
}

/** `kind` as kubectl takes it, with further flags of `kubectl get`. */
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
    // An API server that is started again ends it.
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

// Involuntary pod disruptions: eviction for disk usage, OOM kill and node loss.

import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import type { FineTuneJob } from '@thaw/cluster/fine-tune-job.ts';
import { labels, type PodRole } from '@thaw/cluster/names.ts';
import { kubectl, readJob, until } from '../../kubectl.ts';

/** Trainer resource limits: enough for the job, but low enough to exceed on purpose. */
const limits = { memory: '4Gi', 'ephemeral-storage': '1Gi' };

/** Trainer limits for a case. Trainers are throttled if the job must outlast all its faults. */
export function limitsIn(name: string): Readonly<Record<string, string>> {
  return ['node-lost', 'suspended-after-eviction'].includes(name) ? { ...limits, cpu: '250m' } : limits;
}

const lossSeconds = 240;
const lostMilliseconds = 120_000;
const unreachable = 'node.kubernetes.io/unreachable';

/** 1.5 GiB into the scratch volume. */
const fillDisk = "for (let i = 0; i < 24; i++) require('fs').appendFileSync('/tmp/filler', Buffer.alloc(2 ** 26, 1))";
/** Fills memory with 256 MiB processes, smaller than the trainer, because cgroup v1 OOM-kills only the largest. */
const fillMemory = `for (let i = 0; i < 20; i++) require('child_process').spawn(process.execPath, ['-e',
  'const held = Buffer.alloc(2 ** 28, 1); setInterval(() => held, 1000)'])`;

export async function evictTrainer(job: FineTuneJob): Promise<void> {
  const pod = await runInTrainer(job, fillDisk);
  await until('an eviction', lossSeconds, async () => {
    const reason = await kubectl('get', 'pod', pod, '-n', job.metadata.namespace, '-o', 'jsonpath={.status.reason}');
    return reason === 'Evicted' ? true : undefined;
  });
}

export async function killForMemory(job: FineTuneJob): Promise<void> {
  const pod = await runInTrainer(job, fillMemory);
  const reason = 'jsonpath={.status.containerStatuses[0].lastState.terminated.reason}';
  await until('an OOM-killed trainer', lossSeconds, async () => {
    const found = await kubectl('get', 'pod', pod, '-n', job.metadata.namespace, '-o', reason);
    return found === 'OOMKilled' ? true : undefined;
  });
}

/** Pauses the kubelet for two minutes. Kubernetes never evicts from a sole node, so the taint is added manually. */
export async function loseNode(job: FineTuneJob): Promise<void> {
  const kubelet = kubeletOfNode();
  const [broker = ''] = await podsOf(job, 'broker');
  process.kill(kubelet, 'SIGSTOP');
  try {
    await kubectl('taint', 'node', 'node', `${unreachable}:NoExecute`, '--overwrite');
    await delay(lostMilliseconds);
    const { status } = await readJob(job.metadata.namespace, job.metadata.name);
    if (status?.conditions.some(({ type }) => type === 'Failed'))
      throw new Error('the job failed when its node was lost');
  } finally {
    process.kill(kubelet, 'SIGCONT');
    await kubectl('taint', 'node', 'node', `${unreachable}:NoExecute-`).catch(() => undefined);
  }
  await until('another broker', lossSeconds, async () => {
    const names = await podsOf(job, 'broker');
    return names.some((name) => name !== broker) ? true : undefined;
  });
}

export async function suspendAndResume({ metadata: { namespace, name } }: FineTuneJob): Promise<void> {
  const suspend = (wanted: boolean) =>
    kubectl(
      'patch',
      `ftj/${name}`,
      '-n',
      namespace,
      '--type=merge',
      '-p',
      JSON.stringify({ spec: { suspend: wanted } }),
    );
  await suspend(true);
  await kubectl('wait', '--for=condition=Suspended', `ftj/${name}`, '-n', namespace, '--timeout=2m');
  await suspend(false);
}

/** Throws with the names of a finished job's leftover objects, except those deleted with its FineTuneJob. */
export async function requireNothingLeft({ metadata }: FineTuneJob): Promise<void> {
  const { namespace, uid } = metadata;
  const kinds = 'pods,deployments,replicasets,secrets,persistentvolumeclaims';
  let left = '';
  await until('cleanup of the training resources', lossSeconds, async () => {
    left = await kubectl('get', kinds, '-n', namespace, '-l', `${labels.uid}=${uid}`, '-o', 'name');
    return left === '' ? true : undefined;
  }).catch(() => {
    throw new Error(`left behind: ${left.trim().split('\n').join(', ')}`);
  });
}

/** Returns the pod's name once the program exits or is killed with the pod. */
async function runInTrainer(job: FineTuneJob, program: string): Promise<string> {
  const [pod = ''] = await podsOf(job, 'trainer');
  const container = ['-n', job.metadata.namespace, '-c', 'trainer'];
  await kubectl('exec', pod, ...container, '--', 'node', '-e', program).catch(() => undefined);
  return pod;
}

async function podsOf({ metadata }: FineTuneJob, role: PodRole): Promise<readonly string[]> {
  const selector = `${labels.uid}=${metadata.uid},${labels.role}=${role}`;
  const template = 'jsonpath={.items[*].metadata.name}';
  return (await kubectl('get', 'pods', '-n', metadata.namespace, '-l', selector, '-o', template)).split(' ');
}

/** Finds the first node's kubelet among all processes of the machine. */
function kubeletOfNode(): number {
  const first = readFileSync(`${process.env.THAW_K8S_STATE || '/tmp/thaw-k8s'}/pid`, 'utf8').trim();
  const parents = new Map(
    execFileSync('ps', ['-eo', 'pid=,ppid=,comm='], { encoding: 'utf8' })
      .trim()
      .split('\n')
      .map((line) => line.trim().split(/\s+/))
      .map(([pid = '', parent = '', name = '']) => [pid, { parent, name }]),
  );
  const isOfNode = (pid: string): boolean =>
    pid === first || (parents.has(pid) && isOfNode(parents.get(pid)?.parent ?? ''));
  const found = [...parents].find(([pid, { name }]) => name === 'kubelet' && isOfNode(pid));
  if (!found) throw new Error('found no kubelet in the test node');
  return Number(found[0]);
}

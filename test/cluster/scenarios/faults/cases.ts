// The faults that are injected into a training job.

import type { FineTuneJob } from '@thaw/cluster/fine-tune-job.ts';
import { labels, type PodRole } from '@thaw/cluster/names.ts';
import { kubectl, readJob, until } from '../../kubectl.ts';
import { evictTrainer, killForMemory, loseNode, suspendAndResume } from './disruptions.ts';

interface PodSummary {
  readonly name: string;
  readonly uid: string;
  readonly restarts: number;
  readonly isReady: boolean;
}

const readySeconds = 240;

export const cases: Readonly<Record<string, (job: FineTuneJob) => Promise<void>>> = {
  async scaled(job) {
    await scale(job, 4);
    await scale(job, 2);
  },
  async 'trainers-deleted'(job) {
    for (let i = 0; i < 5; i++) {
      // Picks an active trainer, so that the others must continue without it.
      const pod = (await pods(job, 'trainer')).find(({ isReady }) => isReady);
      if (!pod) throw new Error(`no trainer was ready after ${i} were deleted`);
      await remove(job, pod.name);
      await until('a ready trainer', readySeconds, async () => {
        const isThere = (await pods(job, 'trainer')).some(({ isReady, name }) => isReady && name !== pod.name);
        return isThere ? true : undefined;
      });
    }
  },
  async 'coordinator-deleted'(job) {
    await trainersStay(job, async () => {
      const [pod] = await pods(job, 'coordinator');
      await remove(job, pod?.name ?? '');
      await ready(job, 2);
    });
  },
  async 'broker-deleted'(job) {
    await trainersStay(job, async () => {
      const [pod] = await pods(job, 'broker');
      await remove(job, pod?.name ?? '');
      await until('another broker', readySeconds, async () => {
        const [next] = await pods(job, 'broker');
        return next?.isReady && next.uid !== pod?.uid ? true : undefined;
      });
    });
  },
  async drained(job) {
    const selector = `${labels.uid}=${job.metadata.uid}`;
    await kubectl('drain', 'node', `--pod-selector=${selector}`, '--delete-emptydir-data', '--timeout=2m');
    await kubectl('uncordon', 'node');
    await ready(job, 2);
  },
  async 'operator-replaced'(job) {
    await trainersStay(job, async () => {
      await kubectl('delete', 'pod', '-n', 'thaw-system', '--all', '--grace-period=0', '--force');
      await kubectl('rollout', 'restart', 'deployment/thaw-operator', '-n', 'thaw-system');
      await kubectl('rollout', 'status', 'deployment/thaw-operator', '-n', 'thaw-system', '--timeout=3m');
    });
    await scale(job, 3);
  },
  'trainer-evicted': evictTrainer,
  'trainer-out-of-memory': killForMemory,
  'node-lost': loseNode,
  async 'suspended-after-eviction'(job) {
    await evictTrainer(job);
    await suspendAndResume(job);
  },
  async 'api-server-restarted'(job) {
    await trainersStay(job, async () => {
      const { execFileSync } = await import('node:child_process');
      execFileSync('pkill', ['--exact', 'kube-apiserver']);
      await until('the API server', readySeconds, () => kubectl('get', '--raw', '/readyz'));
    });
    await scale(job, 3);
  },
};

async function scale(job: FineTuneJob, replicas: number): Promise<void> {
  const { namespace, name } = job.metadata;
  await kubectl('scale', `ftj/${name}`, '-n', namespace, `--replicas=${replicas}`);
  await ready(job, replicas);
}

async function ready({ metadata }: FineTuneJob, trainers: number): Promise<void> {
  await until(`${trainers} trainers`, readySeconds, async () => {
    const { status } = await readJob(metadata.namespace, metadata.name);
    return status?.trainers.ready === trainers || status?.state === 'Complete' ? true : undefined;
  });
}

async function remove({ metadata }: FineTuneJob, pod: string): Promise<void> {
  await kubectl('delete', 'pod', pod, '-n', metadata.namespace);
}

async function pods({ metadata }: FineTuneJob, role: PodRole): Promise<readonly PodSummary[]> {
  const selector = `${labels.uid}=${metadata.uid},${labels.role}=${role}`;
  const text = await kubectl('get', 'pods', '-n', metadata.namespace, '-l', selector, '-o', 'json');
  const { items } = JSON.parse(text) as { items: readonly FoundPod[] };
  return items.map(({ metadata: { name, uid }, status }) => ({
    name,
    uid,
    restarts: status.containerStatuses?.[0]?.restartCount ?? 0,
    isReady: status.containerStatuses?.[0]?.ready ?? false,
  }));
}

interface FoundPod {
  readonly metadata: { readonly name: string; readonly uid: string };
  readonly status: {
    readonly containerStatuses?: readonly { readonly restartCount: number; readonly ready: boolean }[];
  };
}

/** Expects the trainers to continue whatever happens to the other pods. */
async function trainersStay(job: FineTuneJob, disturb: () => Promise<void>): Promise<void> {
  const identities = async (): Promise<string> =>
    (await pods(job, 'trainer'))
      .map(({ uid, restarts }) => `${uid} ${restarts}`)
      .sort()
      .join();
  const before = await identities();
  await disturb();
  const after = await identities();
  if (after !== before) throw new Error(`trainer pods changed from ${before} to ${after}`);
}

// Keeps a job on the GPU model of its first trainer, because the coordinator refuses trainers on any other. The status
// records the model, and new pods and Kueue admissions require it. Pure.

import type { GpuModelStatus } from '@thaw/cluster/fine-tune-job.ts';
import { requiredGpuLabel } from '@thaw/cluster/gpu-label.ts';
import { annotations } from '@thaw/cluster/names.ts';
import { type Facts, hasNoPods, podsOf } from './facts.ts';
import { faultyNodesOf, type Relocation } from './faulty-nodes.ts';

/** The node whose GPU model is still to be recorded. Only a trainer that the coordinator has accepted is ready. */
export function nodeToRecord({ job, pods }: Pick<Facts, 'job' | 'pods'>): string | undefined {
  if (job.spec.trainers.gpus === 0 || job.status?.gpuModel) return undefined;
  return pods.find(({ role, isReady, isDeleting }) => role === 'trainer' && isReady && !isDeleting)?.node;
}

/** The status field. A job that may change its engine forgets its model whenever it has stopped. */
export function gpuModelOf(facts: Facts): GpuModelStatus | undefined {
  const { metadata, status } = facts.job;
  if (metadata.annotations?.[annotations.allowEngineChange] === 'true' && hasNoPods(facts)) return undefined;
  return status?.gpuModel ?? facts.foundGpuModel;
}

/** Makes the ReplicaSet of running trainers require the model, and replaces the pods that have no node yet. */
export function gpuModelRelocation(facts: Facts): Relocation | null {
  const trainers = podsOf(facts, 'trainer');
  const pending = trainers.filter((pod) => pod.node === undefined && !pod.requiresGpuModel);
  const replicaSets = trainers.flatMap(({ replicaSet }) => replicaSet ?? []);
  const isDue = requiredGpuLabel(facts.job) !== null && !facts.deployments.get('trainer')?.requiresGpuModel;
  if (!isDue || replicaSets.length === 0) return null;
  return { nodes: faultyNodesOf(facts), pods: pending, replicaSets };
}

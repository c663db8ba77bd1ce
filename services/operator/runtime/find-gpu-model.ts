// Reads the GPU model of a job's first trainer from its node and its Kueue admission.

import type { GpuModelStatus } from '@thaw/cluster/fine-tune-job.ts';
import { type KubernetesApi, unlessMissing } from '../adapters/kubernetes-api.ts';
import { pathOf } from '../adapters/resource-paths.ts';
import type { Facts } from '../core/facts.ts';
import { nodeToRecord } from '../core/gpu-model.ts';
import { gpuLabelOfNode, gpuLabelsOfFlavors } from '../objects/gpu-nodes.ts';
import type { KubernetesObject } from '../objects/kubernetes.ts';
import type { Workloads } from './workloads.ts';

/** Undefined unless the model is still to be recorded. Throws ApiRefusal. */
export async function findGpuModel(
  facts: Pick<Facts, 'job' | 'pods'>,
  { api, workloads }: { readonly api: KubernetesApi; readonly workloads: Workloads },
): Promise<GpuModelStatus | undefined> {
  const name = nodeToRecord(facts);
  if (name === undefined) return undefined;
  // An operator that is bound to namespaces may not read nodes.
  const node = await unlessMissing(api.get<KubernetesObject>(pathOf('Node', null, name)), [403, 404]);
  return {
    nodeLabels: gpuLabelOfNode(node?.metadata.labels ?? {}),
    flavorLabels: gpuLabelsOfFlavors(await workloads.trainerNodeLabels(facts.job)),
  };
}

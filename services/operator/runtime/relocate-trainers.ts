// Replaces trainer pods under a changed set of avoided nodes, without restarting the others. The pods are deleted last, so
// the next reconciliation repeats an interrupted relocation.

import type { FineTuneJob } from '@thaw/cluster/fine-tune-job.ts';
import { roleName } from '@thaw/cluster/names.ts';
import type { KubernetesApi } from '../adapters/kubernetes-api.ts';
import type { Mirror } from '../adapters/mirror.ts';
import { pathOf } from '../adapters/resource-paths.ts';
import type { Relocation } from '../core/faulty-nodes.ts';
import type { Deployment } from '../objects/kubernetes.ts';
import { excludingTemplate, faultyNodesMetadata } from '../objects/node-exclusion.ts';

/** Throws ApiRefusal. */
export async function relocateTrainers(
  { metadata }: FineTuneJob,
  { nodes, pods }: Relocation,
  { api, deployments }: { readonly api: KubernetesApi; readonly deployments: Mirror<Deployment> },
): Promise<void> {
  const [namespace, name] = [metadata.namespace, roleName(metadata, 'trainer')];
  const deployment = deployments.objects.get(`${namespace}/${name}`);
  // A template with a node name bypasses the scheduler, and that node would reject every new pod.
  if (!deployment || deployment.spec.template?.spec.nodeName) return;
  const patchDeployment = async (patch: object): Promise<void> =>
    deployments.put(await api.patch<Deployment>(pathOf('Deployment', namespace, name), patch));
  if (!deployment.spec.paused) return patchDeployment({ spec: { paused: true } });
  // Until the Deployment's controller has seen the pause, it would replace a changed ReplicaSet.
  if (deployment.status?.observedGeneration !== deployment.metadata.generation) return;
  const template = excludingTemplate(deployment, nodes);
  for (const owner of new Set(pods.flatMap(({ replicaSet }) => replicaSet ?? [])))
    await api.patch(pathOf('ReplicaSet', namespace, owner), { spec: { template } });
  await patchDeployment({ metadata: faultyNodesMetadata(nodes) });
  for (const pod of pods) await api.remove(pathOf('Pod', namespace, pod.name));
}

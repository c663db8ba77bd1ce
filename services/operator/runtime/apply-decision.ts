// Applies the decision for one job, with the writes in dependency order. A failed write is retried in the next
// reconciliation.

import type { FineTuneJob } from '@thaw/cluster/fine-tune-job.ts';
import { type PodRole, requiredRoles, roleName } from '@thaw/cluster/names.ts';
import type { Clock } from '@thaw/common/system/clock.ts';
import type { Logger } from '@thaw/common/system/logger.ts';
import { isFields } from '@thaw/common/text/parsed-fields.ts';
import { jobKind } from '@thaw/job/schema/job.ts';
import { ApiRefusal, type KubernetesApi } from '../adapters/kubernetes-api.ts';
import type { Mirror } from '../adapters/mirror.ts';
import { pathOf } from '../adapters/resource-paths.ts';
import type { Facts } from '../core/facts.ts';
import { noFaultyNodes, type Relocation } from '../core/faulty-nodes.ts';
import type { Decision } from '../core/reconcile.ts';
import { overridesTemplate } from '../objects/coordinator.ts';
import { gpuModelTemplate } from '../objects/gpu-nodes.ts';
import type { Deployment } from '../objects/kubernetes.ts';
import { excludingTemplate, faultyNodesMetadata } from '../objects/node-exclusion.ts';
import type { OperatorKey } from '../objects/operator-key.ts';
import type { Settings } from '../objects/settings.ts';
import { resizedTemplate } from '../objects/trainer-size.ts';
import type { CoordinatorLinks } from './coordinator-links.ts';
import { makeObjects, makeWorkspace, removeObjects, writeCredentials } from './job-objects.ts';
import type { Preprocessing } from './preprocessing.ts';
import type { Takeovers } from './takeovers.ts';
import type { Workloads } from './workloads.ts';

interface Dependencies {
  readonly api: KubernetesApi;
  readonly settings: () => Promise<Settings>;
  readonly key: OperatorKey;
  readonly clock: Clock;
  readonly log: Pick<Logger, 'warn'>;
  readonly deployments: Mirror<Deployment>;
  readonly links: CoordinatorLinks;
  /** Takes over jobs whose credentials do not derive from this operator's master key. */
  readonly taken: Takeovers;
  readonly workloads: Workloads;
  readonly preprocessing: Preprocessing;
}

/** Throws ApiRefusal, and SettingInvalid if the operator's settings are invalid. */
export async function applyDecision(facts: Facts, decision: Decision, dependencies: Dependencies): Promise<void> {
  const { api, settings, key, clock, log, deployments, links, taken, workloads, preprocessing } = dependencies;
  const { job, deployments: existing } = facts;
  if (decision.takesOver) await taken.begin(job);
  if (decision.needsCredentials) {
    await writeCredentials(api, job, { key, now: new Date(clock.wall()) });
    if (facts.isForeign) await taken.finish(job);
  }
  const lacksRole = requiredRoles.some((role) => !existing.has(role));
  if (decision.needsObjects && lacksRole) await makeObjects(api, job, { settings: await settings(), key });
  if (decision.needsWorkspace) await makeWorkspace(api, job, await settings());
  // The dry run comes first, because the preprocessing pods count toward the namespace's ResourceQuota.
  if (decision.checksTrainers) await preprocessing.checkTrainers(facts);
  if (decision.needsPreprocessors) await preprocessing.create(facts);
  if (decision.queueStep) await workloads.carryOut(job, decision.queueStep);
  if (decision.request) await links.send(job, decision.request);
  if (decision.rescale !== null) {
    // Update the scale subresource, as an HPA does, so that the new count is visible in the spec.
    const scale = `${pathOf(jobKind, job.metadata.namespace, job.metadata.name)}/scale`;
    await api.patch(scale, { spec: { replicas: decision.rescale } });
  }
  for (const [role, replicas] of Object.entries(decision.replicas) as [PodRole, number][]) {
    const deployment = existing.get(role);
    if (!(deployment || decision.needsObjects) || deployment?.replicas === replicas) continue;
    const path = pathOf('Deployment', job.metadata.namespace, roleName(job.metadata, role));
    const template = replicas > 0 && !deployment?.replicas ? await templateOf(facts, role, dependencies) : null;
    // A paused Deployment would not create the ReplicaSet with which the job resumes.
    const patch =
      replicas === 0 && deployment?.faultyNodes
        ? { metadata: faultyNodesMetadata(noFaultyNodes), spec: { replicas, paused: false } }
        : { spec: { replicas, ...(template !== null && { template }) } };
    deployments.put(await api.patchByName<Deployment>(path, patch));
  }
  if (decision.relocation) {
    await relocateTrainers(job, decision.relocation, dependencies).catch((thrown: unknown) => {
      // A namespace's operator can be newer than the cluster's roles. The job trains on without the relocation.
      if (!(thrown instanceof ApiRefusal && thrown.status === 403)) throw thrown;
      const { namespace, name } = job.metadata;
      log.warn({ job: `${namespace}/${name}`, err: thrown }, 'could not move a trainer off a faulty node');
    });
  }
  if (decision.isDone && existing.size > 0) await removeObjects(api, job);
}

/** Patches for a role's template while it has no pods: trainer resources and GPU model, coordinator overrides, Kueue placement. */
async function templateOf(
  { job, coordinator }: Facts,
  role: PodRole,
  { deployments, workloads, settings }: Dependencies,
): Promise<unknown> {
  const needs = coordinator.reported?.trainerNeeds;
  const roleDeployment = deployments.objects.get(`${job.metadata.namespace}/${roleName(job.metadata, role)}`);
  const resized =
    role === 'trainer' && needs && roleDeployment
      ? resizedTemplate(roleDeployment, job, needs, (await settings()).trainerDiskBytesMax)
      : null;
  const overrides = role === 'coordinator' ? overridesTemplate(job, roleDeployment) : null;
  const gpuModel = role === 'trainer' ? gpuModelTemplate(job, roleDeployment?.spec.template) : null;
  const template = await workloads.template(job, role, roleDeployment);
  return [template, resized, overrides, gpuModel].reduce<unknown>(joinedPatches, null);
}

/** Unlike overlaid(), keeps the nulls with which a patch removes fields. The patches have no list in common. */
function joinedPatches(first: unknown, second: unknown): unknown {
  if (!isFields(first) || !isFields(second)) return second ?? first ?? null;
  const keys = Object.keys({ ...first, ...second });
  return Object.fromEntries(keys.map((key) => [key, joinedPatches(first[key], second[key])]));
}

/**
 * Replaces trainer pods under a changed set of avoided nodes, without restarting the others. The pods are deleted last,
 * so the next reconciliation repeats an interrupted relocation. Throws ApiRefusal.
 */
async function relocateTrainers(
  job: FineTuneJob,
  { nodes, pods, replicaSets = [] }: Relocation,
  { api, deployments }: { readonly api: KubernetesApi; readonly deployments: Mirror<Deployment> },
): Promise<void> {
  const [namespace, name] = [job.metadata.namespace, roleName(job.metadata, 'trainer')];
  const deployment = deployments.objects.get(`${namespace}/${name}`);
  // A template with a node name bypasses the scheduler, and that node would reject every new pod.
  if (!deployment || deployment.spec.template?.spec.nodeName) return;
  const patchDeployment = async (patch: object): Promise<void> =>
    deployments.put(await api.patch<Deployment>(pathOf('Deployment', namespace, name), patch));
  if (!deployment.spec.paused) return patchDeployment({ spec: { paused: true } });
  // Until the Deployment's controller has seen the pause, it would replace a changed ReplicaSet.
  if (deployment.status?.observedGeneration !== deployment.metadata.generation) return;
  const template = excludingTemplate(deployment, nodes, job);
  for (const owner of new Set([...replicaSets, ...pods.flatMap(({ replicaSet }) => replicaSet ?? [])]))
    await api.patch(pathOf('ReplicaSet', namespace, owner), { spec: { template } });
  await patchDeployment({ metadata: faultyNodesMetadata(nodes, job) });
  for (const pod of pods) {
    // A container that is just restarting misses SIGTERM. It would rejoin, and displace its replacement.
    const mayHoldState = 'isReady' in pod && pod.isReady;
    await api.remove(pathOf('Pod', namespace, pod.name), mayHoldState ? {} : { gracePeriodSeconds: 1 });
  }
}

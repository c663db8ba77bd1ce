// Creates a job's objects in dependency order, and deletes the unneeded ones after the job ends.

import type { FineTuneJob } from '@thaw/cluster/fine-tune-job.ts';
import { annotations, type PodRole, roleName } from '@thaw/cluster/names.ts';
import { ApiRefusal, type KubernetesApi } from '../adapters/kubernetes-api.ts';
import { pathOf } from '../adapters/resource-paths.ts';
import { brokerObjects } from '../objects/broker.ts';
import { coordinatorObjects } from '../objects/coordinator.ts';
import { credentialsName, makeCredentials } from '../objects/credentials.ts';
import type { Deployment, KubernetesObject } from '../objects/kubernetes.ts';
import type { OperatorKey } from '../objects/operator-key.ts';
import { policyObjects, preprocessorPolicies } from '../objects/policies.ts';
import { type PreprocessorNeeds, preprocessorDeployment } from '../objects/preprocessors.ts';
import { withPullSecrets } from '../objects/pull-secrets.ts';
import type { Settings } from '../objects/settings.ts';
import { isOnAutopilot } from '../objects/trainer-size.ts';
import { trainerObjects } from '../objects/trainers.ts';
import { workspaceObjects } from '../objects/workspace.ts';

const roles: readonly PodRole[] = ['preprocessor', 'trainer', 'coordinator', 'broker'];

/**
 * Creates the job's objects. Existing ones are not updated, so a job keeps its original settings. Throws ApiRefusal.
 */
export async function makeObjects(
  api: KubernetesApi,
  job: FineTuneJob,
  { settings, key }: { readonly settings: Settings; readonly key: OperatorKey },
): Promise<void> {
  const objects = [
    ...policyObjects(job, settings),
    ...brokerObjects(job, settings),
    ...coordinatorObjects(job, settings),
    ...trainerObjects(job, settings),
  ];
  for (const object of objects) await api.create(withFingerprint(withPullSecrets(object, settings), key));
}

export interface PreprocessorOptions {
  readonly settings: Settings;
  readonly key: OperatorKey;
  readonly needs: PreprocessorNeeds;
  /** The job's coordinator. The pods run its image, which the settings no longer name after an upgrade. */
  readonly coordinator: Deployment;
}

/** Creates the Deployment and the policies of the preprocessing pods. Throws ApiRefusal. */
export async function makePreprocessors(
  api: KubernetesApi,
  job: FineTuneJob,
  { settings, key, needs, coordinator }: PreprocessorOptions,
): Promise<void> {
  const { containers = [], imagePullSecrets = [] } = coordinator.spec.template?.spec ?? {};
  const image = containers.find(({ name }) => name === 'coordinator')?.image ?? settings.image;
  const same = { ...settings, image, imagePullSecrets: imagePullSecrets.map(({ name }) => name) };
  const pods = preprocessorDeployment(job, same, needs, { isAutopilot: isOnAutopilot(coordinator) });
  for (const object of [...preprocessorPolicies(job), pods])
    await api.create(withFingerprint(withPullSecrets(object, same), key));
}

/** Creates the namespace's workspace, unless it is there. Throws ApiRefusal. */
export async function makeWorkspace(api: KubernetesApi, job: FineTuneJob, settings: Settings): Promise<void> {
  for (const claim of workspaceObjects(job, settings)) await api.create(claim);
}

/** Annotates a Deployment with the master key's fingerprint, by which operators recognize their own jobs. */
function withFingerprint(object: KubernetesObject, { fingerprint }: OperatorKey): KubernetesObject {
  if (object.kind !== 'Deployment') return object;
  return { ...object, metadata: { ...object.metadata, annotations: { [annotations.key]: fingerprint } } };
}

/**
 * Replaces the job's Secret with one that has new certificates. No pod of the job may be running. The Secret is deleted
 * and recreated because a patch response would reveal its contents, so the operator has no patch permission.
 */
export async function writeCredentials(
  api: KubernetesApi,
  job: FineTuneJob,
  { key, now }: { readonly key: OperatorKey; readonly now: Date },
): Promise<void> {
  const secret = await makeCredentials(job, key, now);
  // Delete first, because an exhausted quota would reject the new Secret while the old one exists.
  await api.remove(pathOf('Secret', job.metadata.namespace, credentialsName(job)));
  if (!(await api.create(secret))) {
    throw new ApiRefusal(
      422,
      'SecretKept',
      `the Secret ${credentialsName(job)} still exists after its deletion; remove its finalizers`,
    );
  }
}

/** Cleans up after a job has ended. Deployments are deleted last, because cleanup is retried while they exist. */
export async function removeObjects(api: KubernetesApi, job: FineTuneJob): Promise<void> {
  const { namespace } = job.metadata;
  await api.remove(pathOf('PersistentVolumeClaim', namespace, roleName(job.metadata, 'broker')));
  await api.remove(pathOf('Secret', namespace, credentialsName(job)));
  for (const role of roles) await api.remove(pathOf('Deployment', namespace, roleName(job.metadata, role)));
}

// Creates the objects of a job in an order in which each finds what it needs, and deletes what nobody needs after the
// end.

import type { FineTuneJob } from '@thaw/common/cluster/fine-tune-job.ts';
import { annotations, type PodRole, roleName } from '@thaw/common/cluster/names.ts';
import { ApiRefusal, type KubernetesApi } from '../adapters/kubernetes-api.ts';
import { pathOf } from '../adapters/resource-paths.ts';
import { brokerObjects } from '../objects/broker.ts';
import { coordinatorObjects } from '../objects/coordinator.ts';
import { credentialsName, makeCredentials } from '../objects/credentials.ts';
import type { KubernetesObject } from '../objects/kubernetes.ts';
import type { OperatorKey } from '../objects/operator-key.ts';
import { policyObjects } from '../objects/policies.ts';
import { withPullSecrets } from '../objects/pull-secrets.ts';
import type { Settings } from '../objects/settings.ts';
import { trainerObjects } from '../objects/trainers.ts';
import { workspaceObjects } from '../objects/workspace.ts';

const roles: readonly PodRole[] = ['trainer', 'coordinator', 'broker'];

/** Creates the job's objects. Existing ones stay, so that a job keeps what it began with. Throws ApiRefusal. */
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

/** Creates the namespace's workspace, unless it is there. Throws ApiRefusal. */
export async function makeWorkspace(api: KubernetesApi, job: FineTuneJob, settings: Settings): Promise<void> {
  for (const claim of workspaceObjects(job, settings)) await api.create(claim);
}

function withFingerprint(object: KubernetesObject, { fingerprint }: OperatorKey): KubernetesObject {
  if (object.kind !== 'Deployment') return object;
  return { ...object, metadata: { ...object.metadata, annotations: { [annotations.key]: fingerprint } } };
}

/**
 * Gives the job a Secret with new certificates, in place of any that it has. None of its pods may be running. The Secret
 * is deleted and made again, because the answer to a patch would show what is in it, and that right is not wanted.
 */
export async function writeCredentials(
  api: KubernetesApi,
  job: FineTuneJob,
  { key, now }: { readonly key: OperatorKey; readonly now: Date },
): Promise<void> {
  const secret = await makeCredentials(job, key, now);
  // A quota that is used up would refuse the new one for as long as the old one is there.
  await api.remove(pathOf('Secret', job.metadata.namespace, credentialsName(job)));
  if (!(await api.create(secret))) {
    throw new ApiRefusal(
      422,
      'SecretKept',
      `the Secret ${credentialsName(job)} is still there after it was deleted; expected no finalizer on it`,
    );
  }
}

/** Deletes what a job needs no more after its end. Deployments go last: as long as they exist, this is repeated. */
export async function removeObjects(api: KubernetesApi, job: FineTuneJob): Promise<void> {
  const { namespace } = job.metadata;
  await api.remove(pathOf('PersistentVolumeClaim', namespace, roleName(job.metadata, 'broker')));
  await api.remove(pathOf('Secret', namespace, credentialsName(job)));
  for (const role of roles) await api.remove(pathOf('Deployment', namespace, roleName(job.metadata, role)));
}

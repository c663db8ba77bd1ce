// The workspace volume for trained models, checkpoints and uploads. All jobs of a namespace share it unless a job names
// another claim. It has no owner, so deleting a job does not delete it.

import type { FineTuneJob } from '@thaw/cluster/fine-tune-job.ts';
import { defaultClaim, labels, managerName } from '@thaw/cluster/names.ts';
import { claimOf } from '@thaw/cluster/result-location.ts';
import type { KubernetesObject } from './kubernetes.ts';
import type { Settings } from './settings.ts';

/** The PersistentVolumeClaim to create. The operator creates only the default claim; users create any other. */
export function workspaceObjects(job: FineTuneJob, settings: Settings): readonly KubernetesObject[] {
  if (claimOf(job) !== defaultClaim) return [];
  const { storageClass, workspaceSize, workspaceAccess } = settings;
  const claim: KubernetesObject & { readonly spec: unknown } = {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: {
      name: defaultClaim,
      namespace: job.metadata.namespace,
      labels: { [labels.managedBy]: managerName, [labels.partOf]: 'thaw' },
    },
    spec: {
      accessModes: [workspaceAccess],
      resources: { requests: { storage: workspaceSize } },
      ...(storageClass !== null && { storageClassName: storageClass }),
    },
  };
  return [claim];
}

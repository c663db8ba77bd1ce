// Metadata common to all objects of a job: selector labels, and an owner reference for garbage collection.

import type { FineTuneJob } from '@thaw/cluster/fine-tune-job.ts';
import { kueueLabels, labels, managerName, type PodRole, roleName } from '@thaw/cluster/names.ts';
import type { ObjectMeta, OwnerReference } from './kubernetes.ts';

export function labelsOf({ metadata }: FineTuneJob, role: PodRole): Readonly<Record<string, string>> {
  return {
    [labels.managedBy]: managerName,
    [labels.partOf]: 'thaw',
    [labels.job]: metadata.name,
    [labels.uid]: metadata.uid,
    [labels.role]: role,
  };
}

/** Labels by which Services, policies and Deployments select the pods of a role. */
export function selectorOf({ metadata }: FineTuneJob, role: PodRole): Readonly<Record<string, string>> {
  return { [labels.uid]: metadata.uid, [labels.role]: role };
}

export function metaOf(job: FineTuneJob, role: PodRole, name = roleName(job.metadata, role)): ObjectMeta {
  return {
    name,
    namespace: job.metadata.namespace,
    labels: labelsOf(job, role),
    ownerReferences: [ownerOf(job)],
  };
}

export function ownerOf({
  apiVersion,
  kind,
  metadata,
}: Pick<FineTuneJob, 'apiVersion' | 'kind' | 'metadata'>): OwnerReference {
  const { name, uid } = metadata;
  return { apiVersion, kind, name, uid, controller: true, blockOwnerDeletion: true };
}

/** The labels that a job inherits from its parent. Other labels could make another tool treat the job as its own. */
export function queueLabelsOf({ metadata }: Pick<FineTuneJob, 'metadata'>): Readonly<Record<string, string>> {
  const queueing: readonly string[] = [kueueLabels.queue, kueueLabels.priorityClass];
  return Object.fromEntries(Object.entries(metadata.labels ?? {}).filter(([label]) => queueing.includes(label)));
}

// The FineTuneJob of one run of a job that repeats. It belongs to that job, with which it is deleted, and waits in its queue.

import type { FineTuneJob } from '@thaw/common/cluster/fine-tune-job.ts';
import { annotations, labels } from '@thaw/common/cluster/names.ts';
import type { KubernetesObject } from './kubernetes.ts';
import { ownerOf, queueLabelsOf } from './owned.ts';

/** What a trainer keeps goes with its pod, so that runs find each other's features only in a shared place. */
const sharedFeatures = 'file:features';

export function repeatedRun(job: FineTuneJob, name: string): KubernetesObject & Pick<FineTuneJob, 'spec'> {
  const { apiVersion, kind, metadata, spec } = job;
  return {
    apiVersion,
    kind,
    metadata: {
      name,
      namespace: metadata.namespace,
      labels: { ...queueLabelsOf(job), [labels.runOf]: metadata.name },
      annotations: { [annotations.generation]: String(metadata.generation) },
      ownerReferences: [ownerOf(job)],
    },
    spec: { ...spec, trainers: { ...spec.trainers, cache: { shared: sharedFeatures, ...spec.trainers.cache } } },
  };
}

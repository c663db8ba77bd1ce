// Builds the FineTuneJob for one run of a recurring job. The run is owned by the recurring job and uses its queue.

import type { FineTuneJob } from '@thaw/cluster/fine-tune-job.ts';
import { annotations, labels } from '@thaw/cluster/names.ts';
import type { KubernetesObject } from './kubernetes.ts';
import { ownerOf, queueLabelsOf } from './owned.ts';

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
    spec,
  };
}

// The Deployment of one role. A Deployment always replaces a lost pod within a second, whereas a Job's backoff grows to
// minutes. It is created once, so a job keeps the images and settings that it started with.

import type { FineTuneJob } from '@thaw/cluster/fine-tune-job.ts';
import type { Deployment } from './kubernetes.ts';
import { metaOf, selectorOf } from './owned.ts';
import { type PodParts, podTemplate, type UserFields } from './pod-template.ts';

export function deployment(job: FineTuneJob, parts: PodParts, fields?: UserFields): Deployment {
  return {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: metaOf(job, parts.role),
    spec: {
      // The reconciler scales the Deployment up later.
      replicas: 0,
      // Two versions of a pod must never run at the same time.
      strategy: { type: 'Recreate' },
      revisionHistoryLimit: 0,
      selector: { matchLabels: selectorOf(job, parts.role) },
      template: podTemplate(job, parts, fields),
    } as Deployment['spec'],
  };
}

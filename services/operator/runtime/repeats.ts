// Applies the decision for a recurring job: creates, updates and deletes its runs.

import type { FineTuneJob, FineTuneJobStatus } from '@thaw/cluster/fine-tune-job.ts';
import { jobKind } from '@thaw/job/schema/job.ts';
import type { KubernetesApi } from '../adapters/kubernetes-api.ts';
import type { Mirror } from '../adapters/mirror.ts';
import { pathOf } from '../adapters/resource-paths.ts';
import { reconcileRepeat } from '../core/repeats/reconcile-repeat.ts';
import { repeatedRun } from '../objects/repeated-run.ts';
import type { JobObject } from './sweeps.ts';

export interface RepeatOptions {
  readonly api: KubernetesApi;
  readonly jobs: Pick<Mirror<JobObject>, 'objects' | 'put'>;
  /** Unix time in milliseconds. */
  readonly now: number;
}

/** Reconciles the job and returns its new status. Throws ApiRefusal. */
export async function repeatJob(job: FineTuneJob, { api, jobs, now }: RepeatOptions): Promise<FineTuneJobStatus> {
  const { namespace, uid } = job.metadata;
  const runs = [...jobs.objects.values()]
    .filter(({ metadata }) => metadata.ownerReferences?.some((owner) => owner.uid === uid))
    .toSorted((a, b) => (a.metadata.name < b.metadata.name ? -1 : 1));
  const { begin, change, remove, status } = reconcileRepeat({ job, runs, now });
  const runPath = (name: string): string => pathOf(jobKind, namespace, name);
  if (begin !== null) {
    await api.create(repeatedRun(job, begin));
    // Cache the run without waiting for the watch, or the next reconciliation would start another one.
    jobs.put(await api.get<JobObject>(runPath(begin)));
  }
  if (change) jobs.put(await api.patch<JobObject>(runPath(change.run), change.body));
  for (const { metadata } of remove) await api.remove(runPath(metadata.name), metadata);
  return status;
}

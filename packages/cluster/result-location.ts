// The location of a job's trained model on a cluster: the workspace's PVC and the folder in it.

import type { FineTuneJob } from './fine-tune-job.ts';
import { defaultClaim, resultFolder } from './names.ts';

/** Claim of a job's workspace, from the job file or the FineTuneJob. */
export function claimOf({ spec }: { readonly spec: Pick<FineTuneJob['spec'], 'workspace'> }): string {
  return spec.workspace?.pvc ?? defaultClaim;
}

/** URI of a job's trained model, as reported in its status. */
export function resultUri(job: FineTuneJob): string {
  const { namespace, name } = job.metadata;
  return `pvc://${claimOf(job)}/${resultFolder(namespace, name)}`;
}

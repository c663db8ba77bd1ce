// Calls the `Jobs` service of a local run directly, which takes a fraction of the time of a `thaw` process.

import type { CallOptions, requestCallback } from '@grpc/grpc-js';
import { callCoordinator } from '@thaw/cli/job-control/running-job.ts';
import { operatorAccess } from '@thaw/cli/processes/operator-access.ts';
import { connectJobs } from '@thaw/common/wire/client/connect.ts';
import type { JobStatus__Output } from '@thaw/proto/gen/thaw/v1/JobStatus.ts';
import { readRunAddress } from '@thaw/results/output-folder/run-address.ts';

type Call = (
  jobs: ReturnType<typeof connectJobs>,
  options: CallOptions,
  done: requestCallback<JobStatus__Output>,
) => unknown;

/** Throws if no coordinator serves the output folder. */
export async function callJob(out: string, call: Call): Promise<JobStatus__Output> {
  const found = await readRunAddress(out);
  if (!found) throw new Error(`no coordinator serves ${out}`);
  const jobs = connectJobs(found.address, await operatorAccess(out, found.certificates ?? null));
  try {
    return await callCoordinator<JobStatus__Output>((options, done) => call(jobs, options, done));
  } finally {
    jobs.close();
  }
}

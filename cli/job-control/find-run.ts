// Resolves a command's argument to the run of a job or sweep, locally or, with --kube, on a cluster.

import type { FineTuneSweep } from '@thaw/cluster/fine-tune-sweep.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import { nameOnCluster, readJob, readObject, sweepResource } from '../cluster/cluster-job.ts';
import type { ClusterOptions } from '../cluster/cluster-options.ts';
import type { ClusterTarget } from '../cluster/kubectl.ts';
import { readSweepRecord } from '../sweep/sweep-folder.ts';
import { clusterRun } from './cluster-run.ts';
import { localRun } from './local-run.ts';
import { localSweep } from './local-sweep.ts';
import type { RunHandle } from './run-handle.ts';
import { findRun } from './running-job.ts';

/** `given` is the argument as typed. Throws SourceNotFound, JobInvalid, or NotRunning if no run exists. */
export async function openRunHandle(world: World, given: string, options: ClusterOptions): Promise<RunHandle> {
  if (options.kube) return findClusterRun(world, given, options);
  const run = await findRun(world, given);
  return (await readSweepRecord(run.out)) ? localSweep(world, run) : localRun(world, run);
}

/** Finds the job with this name, falling back to a sweep. */
async function findClusterRun(world: World, given: string, target: ClusterTarget): Promise<RunHandle> {
  const named = await nameOnCluster(world, given, target);
  if (named.resource === sweepResource) return clusterRun(world, named, await readObject<FineTuneSweep>(named));
  const job = await readJob(named);
  if (job) return clusterRun(world, named, job);
  const sweepTarget = { ...named, resource: sweepResource };
  // The sweep CRD may be missing, or the user may lack permission to read sweeps.
  const sweep = await readObject<FineTuneSweep>(sweepTarget).catch(() => null);
  return clusterRun(world, sweep ? sweepTarget : named, sweep);
}

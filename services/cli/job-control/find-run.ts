// Finds the run that a command speaks to: of a job or a sweep, on this machine, or with --kube on a cluster.

import type { FineTuneSweep } from '@thaw/common/cluster/fine-tune-sweep.ts';
import { nameOnCluster, readJob, readObject, sweepResource } from '../cluster/cluster-job.ts';
import type { ClusterOptions } from '../cluster/cluster-options.ts';
import type { ClusterPlace } from '../cluster/kubectl.ts';
import { readSweepRecord } from '../sweep/sweep-folder.ts';
import type { World } from '../world.ts';
import { clusterRun } from './cluster-run.ts';
import { localRun } from './local-run.ts';
import { localSweep } from './local-sweep.ts';
import { findRun } from './running-job.ts';
import type { SteeredRun } from './steered-run.ts';

/** `given`: as the user wrote it. Throws SourceNotFound, JobInvalid, or NotRunning where there never was a run. */
export async function steeredRun(world: World, given: string, options: ClusterOptions): Promise<SteeredRun> {
  if (options.kube) return objectOfName(world, given, options);
  const run = await findRun(world, given);
  return (await readSweepRecord(run.out)) ? localSweep(world, run) : localRun(world, run);
}

/** A job, or else the sweep of that name. */
async function objectOfName(world: World, given: string, place: ClusterPlace): Promise<SteeredRun> {
  const named = await nameOnCluster(world, given, place);
  if (named.resource === sweepResource) return clusterRun(world, named, await readObject<FineTuneSweep>(named));
  const job = await readJob(named);
  if (job) return clusterRun(world, named, job);
  const ofSweep = { ...named, resource: sweepResource };
  // A cluster may know no sweeps, and its user may have no right to read them.
  const sweep = await readObject<FineTuneSweep>(ofSweep).catch(() => null);
  return clusterRun(world, sweep ? ofSweep : named, sweep);
}

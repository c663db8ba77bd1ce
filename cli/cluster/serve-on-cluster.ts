// `thaw serve NAME --kube`: prints the manifests that serve a job's model, for `kubectl apply -f -`. Reads the model's
// location and the operator's image from the cluster, and changes nothing.

import path from 'node:path';
import { isRepeating, terminalCondition } from '@thaw/cluster/fine-tune-job.ts';
import { defaultClaim, resultFolder } from '@thaw/cluster/names.ts';
import { claimOf } from '@thaw/cluster/result-location.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { type DeviceChoice, requireGpuEngine } from '@thaw/inference/model/device-choice.ts';
import { readJobMarker } from '@thaw/results/output-folder/claim-folder.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import { writeText } from '@thaw/terminal/write-text.ts';
import { stringify } from 'yaml';
import { nameOnCluster, readJob } from './cluster-job.ts';
import type { ClusterTarget } from './kubectl.ts';
import { servingObjects } from './serving-objects.ts';
import { namespaceOfClaim } from './workspace/claim.ts';
import { readSettings } from './workspace/operator-settings.ts';

export interface ServeOnCluster extends ClusterTarget, Partial<DeviceChoice> {
  /** Further arguments of `thaw serve`, for the pod. */
  readonly arguments: readonly string[];
  readonly image?: string | undefined;
  readonly pvc?: string | undefined;
}

/** `jobArgument` is a job name, a job file or a folder downloaded by `thaw results`. */
export async function serveOnCluster(world: World, jobArgument: string, options: ServeOnCluster): Promise<void> {
  requireGpuEngine(options);
  const mark = await readJobMarker(resultFiles(path.resolve(world.cwd, jobArgument)).jobMark);
  const named = await nameOnCluster(world, mark?.name ?? jobArgument, options);
  const { name, kubectl } = named;
  const job = await readJob(named).catch(() => null);
  const isFollowed = job !== null && isRepeating(job);
  if (
    job?.status &&
    (isFollowed ? job.status.repeat?.served === undefined : terminalCondition(job)?.type !== 'Complete')
  ) {
    const how = `\`${world.command} status ${name} --kube${kubectl.flags}\` shows the job's state`;
    throw new ThawError('SourceNotFound', `${name} has no trained model on the cluster; ${how}`);
  }
  const claim = options.pvc ?? (job ? claimOf(job) : defaultClaim);
  const namespace = await namespaceOfClaim(kubectl, claim);
  if (namespace === null)
    throw new ThawError('SourceNotFound', `found no PersistentVolumeClaim ${claim}, so there is no trained model`);
  const { trainerImage, imagePullSecrets, architecture, podUsers: users } = await readSettings(kubectl, options.image);
  const objects = servingObjects({
    name,
    namespace,
    claim,
    users,
    imagePullSecrets,
    architecture,
    isFollowed,
    folder: resultFolder(namespace, name),
    image: options.image ?? trainerImage,
    options: options.arguments,
    hasGpu: options.gpus === 1,
  });
  writeText(world.stdout, objects.map((object) => stringify(object, { aliasDuplicateObjects: false })).join('---\n'));
}

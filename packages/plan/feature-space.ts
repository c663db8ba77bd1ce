// Where a job's shared features are stored, and whether they fit there.

import path from 'node:path';
import { sumOf } from '@thaw/common/data/sum.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import {
  type FolderBudget,
  freeBytesAt,
  machineBudget,
  sharedFolderBudget,
  workspaceBudget,
  workspaceShare,
} from '@thaw/common/features/folder-budget.ts';
import { featureFolder } from '@thaw/common/features/pack-store.ts';
import { storedLevels } from '@thaw/common/features/stored-levels.ts';
import { bytesText } from '@thaw/common/text/number-text.ts';
import { jobCopyFormat } from './copy-stages.ts';
import type { PreparedJob } from './prepared-job.ts';
import { canPreprocess } from './preprocessing-pods.ts';
import { featureBytesMax, featureLevelBytes } from './trainer-needs.ts';

export interface CoordinatorCache {
  readonly cacheDirectory: string;
  /** Whether the cache is on a cluster's workspace volume. */
  readonly isWorkspace: boolean;
}

/** The room for features on a workspace volume that the operator creates, unless its settings have another size. */
export const workspaceStoreBytes = workspaceShare * 200 * 2 ** 30;
const bucketRemedy = 'set trainers.cache.shared to s3://BUCKET/FOLDER';

/** The folder of a job that does not share its features in a bucket. */
export function sharedFeatureFolder(
  { job, sharedFolder }: Pick<PreparedJob, 'job' | 'sharedFolder'>,
  { cacheDirectory, isWorkspace }: CoordinatorCache,
): { readonly root: string; readonly budget: FolderBudget } {
  const root = path.join(sharedFolder ?? cacheDirectory, featureFolder);
  if (sharedFolder !== undefined) return { root, budget: sharedFolderBudget };
  return { root, budget: isWorkspace ? workspaceBudget : machineBudget(job.trainers.cache?.diskBytes) };
}

/** A warning with the remedy, if the features fit neither in the shared store nor in a trainer's memory. */
export function cacheWarning(prepared: PreparedJob, cache: CoordinatorCache): string | undefined {
  const lack = lackOfRoom(prepared, cache);
  const effect = "The rest is not shared, and is recomputed in every epoch unless a trainer's own cache has room";
  return lack && `${lack.finding}. ${effect}; ${lack.remedy}`;
}

/** Refuses a job on a cluster whose compact copies do not fit, because its GPUs would decode most videos again. */
export function requireRoomForCopies(prepared: PreparedJob, cache: CoordinatorCache): void {
  const lack = cache.isWorkspace && canPreprocess(prepared) && lackOfRoom(prepared, cache);
  if (lack) throw new ThawError('JobInvalid', `spec.workspace: ${lack.finding}; ${lack.remedy}`);
}

/** Whether the job's features are too large to stay in a trainer's memory. */
export function needsSharedStore(prepared: PreparedJob): boolean {
  return sumOf(featureLevelBytes(prepared)) > (prepared.job.trainers.cache?.memoryBytes ?? featureBytesMax);
}

/** The ways to make room for this many bytes of features on a cluster. */
export function workspaceRemedies(neededBytes: number): string {
  return `${workspaceRemedy(neededBytes)}, or ${bucketRemedy}`;
}

function lackOfRoom(prepared: PreparedJob, cache: CoordinatorCache) {
  const neededBytes = sumOf(featureLevelBytes(prepared));
  if (prepared.sharedBucket || !needsSharedStore(prepared)) return undefined;
  const { root, budget } = sharedFeatureFolder(prepared, cache);
  const usedBytes = sumOf(storedLevels(root).map(({ bytes }) => bytes));
  const roomBytes = budget({ usedBytes, neededBytes, freeBytes: freeBytesAt(root) });
  if (neededBytes <= roomBytes) return undefined;
  return {
    finding: `the job's ${contentsOf(prepared)} take ${bytesText(neededBytes)}, but ${root} may hold only ${bytesText(roomBytes)}`,
    remedy: `${diskRemedy(prepared, cache, neededBytes)}, or ${bucketRemedy}`,
  };
}

/** The warnings of `thaw plan`, which does not know whether the job will run on this machine or on a cluster. */
export function plannedCacheWarnings(prepared: PreparedJob, cacheDirectory: string): string[] {
  const neededBytes = sumOf(featureLevelBytes(prepared));
  const onCluster =
    !prepared.sharedBucket &&
    neededBytes > workspaceStoreBytes &&
    `on Kubernetes, the job's ${contentsOf(prepared)} (${bytesText(neededBytes)}) do not fit on the default workspace volume` +
      `${canPreprocess(prepared) ? ', so the job is refused' : ''}; ` +
      workspaceRemedies(neededBytes);
  return [cacheWarning(prepared, { cacheDirectory, isWorkspace: false }), onCluster].filter(
    (text) => typeof text === 'string',
  );
}

function contentsOf({ job }: PreparedJob): string {
  return jobCopyFormat(job) ? 'features and compact copies' : 'features';
}

function diskRemedy({ sharedFolder }: PreparedJob, { isWorkspace }: CoordinatorCache, neededBytes: number): string {
  if (isWorkspace) return workspaceRemedy(neededBytes);
  if (sharedFolder !== undefined) return 'free space on that volume';
  return `set trainers.cache.disk to ${gibibytes(neededBytes)} with THAW_CACHE on a disk that has the space`;
}

function workspaceRemedy(neededBytes: number): string {
  return `use a workspace volume with ${gibibytes(neededBytes / workspaceShare)} free (spec.workspace.pvc)`;
}

function gibibytes(bytes: number): string {
  return `${Math.ceil(bytes / 2 ** 30)}Gi`;
}

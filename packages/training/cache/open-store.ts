// Opens a process's feature cache, and chooses its tiers and their budgets. Job settings take precedence.

import { createHash } from 'node:crypto';
import { statSync } from 'node:fs';
import path from 'node:path';
import type { DigestCache } from '@thaw/common/data/digest-cache.ts';
import {
  type FolderBudget,
  freeBytesAt,
  machineBudget,
  podBudget,
  sharedFolderBudget,
  volumeBytesAt,
} from '@thaw/common/features/folder-budget.ts';
import { type PackOrigin, uniqueOrigin } from '@thaw/common/features/pack.ts';
import { packFolder } from '@thaw/common/features/pack-folder.ts';
import { featureFolder, type PackStore } from '@thaw/common/features/pack-store.ts';
import type { Logger } from '@thaw/common/system/logger.ts';
import type { JobContext } from '../stage/job-context.ts';
import type { FeatureCounts } from './feature-counts.ts';
import { FeatureStore, type StoreTiers } from './feature-store.ts';
import { type SampleKeyInputs, sampleKeys } from './sample-key.ts';
import { memoryRows } from './tiers/memory-rows.ts';
import { PackTier } from './tiers/pack-tier.ts';

export interface StoreOptions extends Pick<SampleKeyInputs, 'copyKey'> {
  readonly context: Pick<JobContext, 'job' | 'manifest' | 'sharedFolder'>;
  /** Memory budget in bytes, unless the job sets one. */
  readonly memoryBytes: number;
  readonly cacheDirectory: string;
  /** Disk budget in bytes, unless the job sets one. The default depends on the free space. */
  readonly diskBytes?: number | undefined;
  /** Bytes of the disk budget that are used by data other than features. */
  readonly otherBytes?: number;
  /** If absent, the rows of all other processes are verified. */
  readonly origin?: PackOrigin;
  readonly counts: FeatureCounts;
  readonly log: Pick<Logger, 'warn'>;
  readonly onProblem?: (message: string) => void;
  /** The job's store, as the coordinator serves it. Absent if that store is this process's cache folder. */
  readonly served?: PackStore | undefined;
}

/** A GPU keeps features in its own memory, and reads the others ahead, so it gains little from a copy on the host. */
const gpuDuplicateBytesMax = 256 * 2 ** 20;

export function openFeatureStore(options: StoreOptions): FeatureStore {
  const { job, manifest } = options.context;
  const { memoryBytes } = job.trainers.cache ?? {};
  return new FeatureStore({
    ...persistentTiers(options),
    memory: memoryRows(memoryBytes ?? options.memoryBytes),
    keyOf: sampleKeys({ manifest, data: job.data, seed: job.train.seed, copyKey: options.copyKey }),
    duplicateBytesMax: job.trainers.gpus > 0 && memoryBytes === undefined ? gpuDuplicateBytesMax : undefined,
  });
}

/** A trainer's origin, from the digests of its determinism check. `checks` is null on a GPU, which has no lasting identity. */
export function originOf(digests: readonly string[], checks: Pick<DigestCache, 'keyOf'> | null): PackOrigin {
  const check = createHash('sha256').update(digests.join()).digest('hex').slice(0, 32);
  return { check, machine: checks?.keyOf({ of: 'features' }).slice(0, 32) ?? check };
}

function persistentTiers(options: StoreOptions): Pick<StoreTiers, 'local' | 'shared' | 'isSharedLocal'> {
  const { context, cacheDirectory, otherBytes = 0, origin = uniqueOrigin(), counts, log, onProblem, served } = options;
  const tierOf = <Store extends PackStore>(store: Store) => new PackTier({ store, origin, counts, log, onProblem });
  const tierIn = (folder: string, budget: FolderBudget) => tierOf(packFolder(path.join(folder, featureFolder), budget));
  const diskBytes = context.job.trainers.cache?.diskBytes ?? options.diskBytes;
  const own = diskBytes === 0 ? undefined : tierIn(cacheDirectory, ownBudget(options, otherBytes));
  const { sharedFolder = '' } = context;
  const sharedDevice = deviceOf(sharedFolder);
  if (sharedDevice === null)
    return served ? { local: own, shared: tierOf(served) } : { shared: own, isSharedLocal: true };
  // A second copy on the same disk is useless, so the local tier is then only read.
  return {
    local: own,
    shared: tierIn(sharedFolder, sharedFolderBudget),
    isSharedLocal: sharedDevice === deviceOf(cacheDirectory),
  };
}

function deviceOf(folder: string): number | null {
  return statSync(folder, { throwIfNoEntry: false })?.dev ?? null;
}

/** The disk budget in bytes before it grows for a job's features. Downloaded samples get a share of it. */
export function diskBudget(options: BudgetOptions): number {
  return ownBudget(options, 0)({ usedBytes: 0, neededBytes: 0, freeBytes: freeBytesAt(options.cacheDirectory) });
}

type BudgetOptions = Pick<StoreOptions, 'context' | 'cacheDirectory' | 'diskBytes'>;

function ownBudget({ context, cacheDirectory, diskBytes }: BudgetOptions, otherBytes: number): FolderBudget {
  const jobBytes = context.job.trainers.cache?.diskBytes;
  if (jobBytes !== undefined) return machineBudget(Math.max(0, jobBytes - otherBytes));
  if (diskBytes === undefined) return machineBudget();
  return podBudget(Math.max(0, diskBytes - otherBytes), volumeBytesAt(cacheDirectory));
}

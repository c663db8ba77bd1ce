// Opens a trainer's feature cache and chooses its locations and budgets. Job settings take precedence. Defaults depend
// on the machine, which affects only the job's speed.

import { existsSync, mkdirSync, statfsSync, statSync } from 'node:fs';
import path from 'node:path';
import { featureFolder } from '@thaw/common/data/feature-files.ts';
import { diskCacheBytesDefault } from '@thaw/common/job/resolved-job.ts';
import { usableCpuCores } from '@thaw/common/system/cpu-cores.ts';
import type { Logger } from '@thaw/common/system/logger.ts';
import type { JobContext } from '../train/stage/job-context.ts';
import { diskRows } from './disk/disk-rows.ts';
import { packReaders } from './disk/pack-readers.ts';
import { rowClaims } from './disk/row-claims.ts';
import type { FeatureCounts } from './feature-counts.ts';
import { type FeatureStore, featureStore, type SharedRows } from './feature-store.ts';
import { memoryRows } from './memory-rows.ts';
import { sampleKeys } from './sample-key.ts';
import { type BucketFiles, sharedBucket } from './shared/shared-bucket.ts';
import { sharedFolder } from './shared/shared-folder.ts';
import { type SharedRowsOptions, sharedRows } from './shared/shared-rows.ts';

export interface StoreOptions {
  readonly context: Pick<JobContext, 'job' | 'manifest' | 'sharedFolder'>;
  /** Memory budget in bytes, unless the job sets one. */
  readonly memoryBytes: number;
  readonly cacheDirectory: string;
  /** Disk budget in bytes, unless the job sets one. The default depends on the free space. */
  readonly diskBytes?: number | undefined;
  /** Bytes of the job's disk budget that are used by data other than features. */
  readonly otherBytes?: number;
  /** A digest of program, machine and decoder. If absent, rows from earlier processes are always verified. */
  readonly writer?: string | undefined;
  readonly counts: FeatureCounts;
  readonly log: Pick<Logger, 'warn' | 'info'>;
  /** Access to the bucket where trainers share features; absent in a process without a coordinator. */
  readonly bucket?: BucketFiles;
}

const freeShareDefault = 0.25;

export function openFeatureStore(options: StoreOptions): FeatureStore {
  const { context, cacheDirectory, otherBytes = 0, writer, counts, log } = options;
  const { job, manifest } = context;
  const { memoryBytes = options.memoryBytes } = job.trainers.cache ?? {};
  const root = path.join(cacheDirectory, featureFolder);
  const keyOf = sampleKeys({ manifest, data: job.data, seed: job.train.seed });
  const tierOptions = { keyOf, counts, log, now: () => new Date() };
  const shared = openShared(options, tierOptions);
  const budgetBytes = Math.max(0, diskBudget(options) - otherBytes);
  const sharedDevice = shared && deviceOf(context.sharedFolder);
  const isOneDisk = sharedDevice !== null && sharedDevice === deviceOf(cacheDirectory);
  const readRows = job.trainers.gpus > 0 ? packReaders(usableCpuCores()) : undefined;
  // If the shared cache is on the same disk, a second copy is useless, so the local cache is read-only.
  const disk =
    budgetBytes > 0
      ? diskRows({ ...tierOptions, root, writer, readRows, budgetBytes: isOneDisk ? 0 : budgetBytes })
      : null;
  return featureStore(memoryRows(memoryBytes), disk, shared, disk && rowClaims({ ...tierOptions, root }));
}

/** Opens the shared feature cache. Returns null if the job has none, or this machine cannot access the folder. */
function openShared(
  { context: { sharedFolder: folder }, bucket }: StoreOptions,
  tierOptions: Omit<SharedRowsOptions, 'files'>,
): SharedRows | null {
  if (folder === undefined) return null;
  if (bucket && folder.startsWith('s3:')) return sharedRows({ ...tierOptions, files: sharedBucket(folder, bucket) });
  if (existsSync(folder)) {
    return sharedRows({ ...tierOptions, files: sharedFolder(path.join(folder, featureFolder), tierOptions.now) });
  }
  tierOptions.log.warn(
    { folder },
    `features are not shared: ${folder} does not exist on this machine; the job continues`,
  );
  return null;
}

function deviceOf(folder = ''): number | null {
  return statSync(folder, { throwIfNoEntry: false })?.dev ?? null;
}

/** The host's disk budget in bytes, shared by this job and others. */
export function diskBudget({
  context,
  cacheDirectory,
  diskBytes,
  log,
}: Pick<StoreOptions, 'context' | 'cacheDirectory' | 'diskBytes' | 'log'>): number {
  return (
    context.job.trainers.cache?.diskBytes ?? diskBytes ?? diskDefault(path.join(cacheDirectory, featureFolder), log)
  );
}

/** The default disk budget in bytes for the feature folder `root`. */
export function diskDefault(root: string, log: Pick<Logger, 'warn'>): number {
  try {
    mkdirSync(root, { recursive: true });
    const { bavail, bsize } = statfsSync(root);
    return Math.min(diskCacheBytesDefault, Math.floor(bavail * bsize * freeShareDefault));
  } catch (thrown) {
    const reason = thrown instanceof Error ? thrown.message : String(thrown);
    log.warn({ root }, `the on-disk feature cache is disabled: ${reason}; the job continues`);
    return 0;
  }
}

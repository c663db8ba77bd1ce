// Estimates what it takes to feed a stage's epochs. A row is on the trainer's disk, comes from the shared store, or is a
// cache miss that is downloaded, decoded and computed again. Only that computation does not overlap with training. Pure.

import { podCacheBytesMax } from '@thaw/schedule/cost-constants.ts';
import type { ResolvedStage } from '@thaw/schedule/resolved-stage.ts';
import { decodingCores, featureStoreOf, type StageFeatures, storeBytesOf, transferSeconds } from './gpu-pass-time.ts';
import { type GpuLayout, type Hardware, largestShare } from './gpu-step-time.ts';
import type { PreparedJob } from './prepared-job.ts';

export interface EpochInput {
  /** The share of the rows that are cache misses in every epoch. */
  readonly missShare: number;
  /** The bytes that all trainers read from the shared store in an epoch. */
  readonly fetchedBytes: number;
  /** The bytes that they read from it once, to fill their disks. */
  readonly filledBytes: number;
  /** The seconds that each part of an epoch would take alone. */
  readonly seconds: Readonly<Record<'download' | 'decoding' | 'recomputation' | 'cache', number>>;
  /** The time to fill the trainers' disks, once for all stages that read these rows. */
  readonly fillSeconds: number;
}

export function epochInput(
  prepared: PreparedJob,
  features: StageFeatures,
  group: Hardware & GpuLayout,
  stage?: ResolvedStage,
): EpochInput {
  const { bytes, epochBytes, precedingBytes, isReused, uncached, viewSeconds } = features;
  const ownShare = largestShare(prepared, group.gpus, stage);
  const shareIn = (roomBytes: number): number => (bytes > 0 ? Math.min(1, Math.max(0, roomBytes) / bytes) : 0);
  const storedShare = shareIn(storeBytesOf(prepared, group) - precedingBytes);
  // On one machine, the default store is the trainers' disk.
  const hasOwnDisk = group.placement === 'nodes' || prepared.sharedFolder !== undefined;
  const diskShare = hasOwnDisk ? shareIn((prepared.job.trainers.cache?.diskBytes ?? podCacheBytesMax) / ownShare) : 0;
  // A disk first takes the rows that the store has no room for.
  const onlyOnDisk = Math.min(diskShare, 1 - storedShare);
  const missShare = 1 - storedShare - onlyOnDisk;
  const secondsFor = (misses: number, fetched: number, views = 0): EpochInput['seconds'] => ({
    download: transferSeconds(misses * uncached.fileBytes, prepared.remote ? 'bucket' : 'coordinator', group),
    decoding: (ownShare * (misses * uncached.decodeSeconds + views)) / decodingCores(group),
    recomputation: misses * ownShare * uncached.frozenSeconds,
    cache: transferSeconds(fetched, featureStoreOf(prepared), group),
  });
  const fetchedBytes = Math.min(storedShare, 1 - diskShare) * epochBytes;
  const filledBytes = isReused ? 0 : (diskShare - onlyOnDisk) * bytes;
  const filling = secondsFor((onlyOnDisk * bytes) / epochBytes, filledBytes);
  return {
    missShare,
    fetchedBytes,
    filledBytes,
    seconds: secondsFor(missShare, fetchedBytes, viewSeconds),
    fillSeconds: isReused ? 0 : Math.max(...Object.values(filling)),
  };
}

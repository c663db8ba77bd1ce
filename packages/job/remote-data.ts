// Facts about where a job's samples are.

import { conclusivePartMin } from '@thaw/common/data/bad-sample-limit.ts';
import { isBucketSource } from '@thaw/common/data/bucket-address.ts';
import type { ResolvedJob } from './resolved-job.ts';

export function hasRemoteData({ data }: ResolvedJob): boolean {
  return /^(s3|https?):/.test(data.source);
}

/** Whether compact copies are the only input of training, so that they can be made before a trainer starts. */
export function extractsFromCopies({ stages }: ResolvedJob): boolean {
  return stages.every(({ readsCopies }) => readsCopies);
}

/**
 * Whether the extraction pass leaves out most of the test set. A last stage on compact copies is tested on the originals, which
 * would be downloaded twice for features that only a rollback reads. A head stage on a part of the data is not tested.
 */
function defersTestSet(job: ResolvedJob): boolean {
  if (job.stages[0]?.sampleLimit) return true;
  return hasRemoteData(job) && job.stages.at(-1)?.readsCopies === true;
}

const checkedTestStrideMax = 12;

/**
 * The pass reads one in this many test samples. Of a deferred set, it reads enough to show that the set is within
 * data.maxBadSamples, so that an unreadable set fails the job before training.
 */
export function checkedTestStride(job: ResolvedJob, testSamples: number): number {
  if (!defersTestSet(job)) return 1;
  const stride = Math.floor(testSamples / conclusivePartMin(job.data.maxBadSamples));
  return Math.max(1, Math.min(checkedTestStrideMax, stride));
}

/**
 * Whether long recordings may be downloaded in parts. A web server may ignore byte ranges, and center sampling may decode
 * from a file's start.
 */
export function readsRecordingParts({ data, model }: ResolvedJob): boolean {
  return isBucketSource(data.source) && 'sampling' in model.preprocessing;
}

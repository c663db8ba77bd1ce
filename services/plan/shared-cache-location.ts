// Resolves the shared feature cache: a folder, or a bucket prefix, which is listed once to check that it is accessible.

import path from 'node:path';
import type { S3Environment } from '@thaw/common/environment/s3-environment.ts';
import type { ResolvedJob } from '@thaw/common/job/resolved-job.ts';
import { listObjects } from '@thaw/fetching/list-objects.ts';
import { bucketRoot } from '@thaw/fetching/remote-root.ts';
import type { PreparedJob } from './prepared-job.ts';

const field = 'spec.trainers.cache.shared';

/** The folder or the bucket that the job names. Throws JobInvalid, SourceNotFound or SettingInvalid. */
export async function sharedCacheLocation(
  { trainers }: ResolvedJob,
  { baseDir, s3 = {} }: { readonly baseDir: string; readonly s3?: S3Environment | undefined },
): Promise<Pick<PreparedJob, 'sharedFolder' | 'sharedBucket'>> {
  const { shared } = trainers.cache ?? {};
  if (shared === undefined) return {};
  if (!shared.startsWith('s3:')) return { sharedFolder: path.resolve(baseDir, shared.slice('file:'.length)) };
  const sharedBucket = bucketRoot(shared, field, s3);
  await listObjects(sharedBucket, '', { field, isFlat: true }).next();
  return { sharedFolder: sharedBucket.shown, sharedBucket };
}

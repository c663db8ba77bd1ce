// Reads and writes feature files in the job's bucket through URLs presigned by the coordinator, since trainers have no
// credentials.

import type { RetryWindow } from '@thaw/common/wire/client/blob-client.ts';
import { listFeatures, locateFeatures } from '@thaw/common/wire/client/feature-client.ts';
import type { FeaturesClient } from '@thaw/proto/gen/thaw/v1/Features.ts';
import type { BucketFiles } from '../cache/shared/shared-bucket.ts';
import type { BucketClient } from './bucket-client.ts';

/** How long a presigned URL is reused; it is valid for an hour. */
const urlReuseMilliseconds = 50 * 60_000;

interface SignedUrl {
  readonly url: Promise<string>;
  readonly until: number;
}

export function featureBucket(
  client: FeaturesClient,
  retryWindow: () => RetryWindow,
  bucket: BucketClient,
): BucketFiles {
  const urls = new Map<string, SignedUrl>();
  const readUrl = (level: string, name: string, isRetry: boolean): Promise<string> => {
    const key = `${level}/${name}`;
    const known = urls.get(key);
    if (known && !isRetry && performance.now() < known.until) return known.url;
    const url = locateFeatures(client, { level, name, isWritten: false }, retryWindow());
    url.catch(() => urls.delete(key));
    urls.set(key, { url, until: performance.now() + urlReuseMilliseconds });
    return url;
  };
  return {
    list: (level) => listFeatures(client, level, retryWindow()),
    read: (level, name, ranges) =>
      Promise.all(ranges.map((range) => bucket.read((isRetry) => readUrl(level, name, isRetry), range))),
    write: (level, name, bytes) =>
      bucket.write(() => locateFeatures(client, { level, name, isWritten: true }, retryWindow()), bytes),
  };
}

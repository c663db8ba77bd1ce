// Asks the coordinator to list the feature files in the job's bucket, and for presigned URLs to read and write them.

import type { FeatureFile__Output } from '@thaw/proto/gen/thaw/v1/FeatureFile.ts';
import type { FeatureFiles__Output } from '@thaw/proto/gen/thaw/v1/FeatureFiles.ts';
import type { FeatureRequest } from '@thaw/proto/gen/thaw/v1/FeatureRequest.ts';
import type { FeaturesClient } from '@thaw/proto/gen/thaw/v1/Features.ts';
import { type RetryWindow, retried } from './blob-client.ts';

const locateMilliseconds = 60_000;

export function listFeatures(
  client: FeaturesClient,
  key: string,
  { patienceSeconds }: RetryWindow,
): Promise<readonly FeatureFile__Output[]> {
  const attempt = async (): Promise<FeatureFile__Output[]> => {
    const found: FeatureFile__Output[] = [];
    for await (const { files } of client.list({ key }) as AsyncIterable<FeatureFiles__Output>) found.push(...files);
    return found;
  };
  return retried('listing shared features', { attempt, received: () => 0, patienceSeconds });
}

/** Returns a presigned URL for a feature file, valid for an hour. */
export function locateFeatures(
  client: FeaturesClient,
  location: Required<FeatureRequest>,
  { patienceSeconds }: RetryWindow,
): Promise<string> {
  const attempt = (): Promise<string> =>
    new Promise((resolve, reject) => {
      const deadline = new Date(Date.now() + locateMilliseconds);
      client.locate(location, { deadline }, (error, reply) => (error ? reject(error) : resolve(reply?.url ?? '')));
    });
  return retried('looking for shared features', { attempt, received: () => 0, patienceSeconds });
}

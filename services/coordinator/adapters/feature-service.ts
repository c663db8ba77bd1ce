// Gives trainers, which have no bucket credentials, access to the shared feature cache. The service lists the files of
// a cache level and presigns a URL for each. File contents do not pass through the coordinator.

import { featureFolder, packEnding } from '@thaw/common/data/feature-files.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { errorStatus } from '@thaw/common/wire/server/error-status.ts';
import { drained } from '@thaw/common/wire/server/send-chunks.ts';
import { listObjects } from '@thaw/fetching/list-objects.ts';
import type { BucketRoot } from '@thaw/fetching/remote-root.ts';
import type { FeatureRequest__Output } from '@thaw/proto/gen/thaw/v1/FeatureRequest.ts';
import type { FeaturesHandlers } from '@thaw/proto/gen/thaw/v1/Features.ts';

const field = 'spec.trainers.cache.shared';
const urlLifetimeSeconds = 3600;

/** `bucket` is absent if the job shares no features, or shares them in a folder. */
export function createFeatureService(bucket: BucketRoot | undefined): FeaturesHandlers {
  return {
    async List(call) {
      try {
        const folder = folderOf(call.request.key);
        for await (const { objects } of listObjects(requireBucket(bucket), folder, { field, isFlat: true })) {
          const files = objects.map(({ path, bytes }) => ({ name: path.slice(folder.length), bytes }));
          if (!call.write({ files: files.filter(({ name }) => name.endsWith(packEnding)) })) await drained(call);
        }
        call.end();
      } catch (thrown) {
        call.emit('error', errorStatus(thrown));
      }
    },
    Locate({ request }, reply) {
      presignedUrl(bucket, request).then(
        (url) => reply(null, { url }),
        (thrown: unknown) => reply(errorStatus(thrown)),
      );
    },
  };
}

async function presignedUrl(
  bucket: BucketRoot | undefined,
  { level, name, isWritten }: FeatureRequest__Output,
): Promise<string> {
  const root = requireBucket(bucket);
  if (!/^[0-9a-f]{64}\.pack$/.test(name)) throw unknown(`a file "${name}"`, `DIGEST${packEnding}`);
  const { url } = root.fileAt(folderOf(level) + name);
  const { server } = root.bucket;
  return (await (isWritten ? server.writable(url, urlLifetimeSeconds) : server.readable(url, urlLifetimeSeconds))).href;
}

function folderOf(level: string): string {
  if (!/^[0-9a-f]{64}$/.test(level)) throw unknown(`cache level "${level}"`, '64 hex digits');
  return `${featureFolder}/${level}/`;
}

function requireBucket(bucket: BucketRoot | undefined): BucketRoot {
  if (bucket) return bucket;
  throw unknown('a request for features in a bucket', 'none, because the job has no shared cache bucket');
}

function unknown(found: string, expected: string): ThawError {
  return new ThawError('BlobNotFound', `found ${found}; expected ${expected}`);
}

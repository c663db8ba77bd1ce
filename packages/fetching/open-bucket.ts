// Chooses the adapter of a bucket. An adapter loads its provider's SDK with the first request.

import type { BucketScheme } from '@thaw/common/data/bucket-address.ts';
import type { S3Environment } from '@thaw/common/environment/s3-environment.ts';
import { azureBucket } from './azure-bucket.ts';
import type { Bucket } from './bucket.ts';
import { googleBucket } from './google-bucket.ts';
import { withS3Objects } from './s3-objects.ts';
import { s3Bucket } from './s3-server.ts';

interface BucketFolderName {
  readonly scheme: BucketScheme;
  readonly name: string;
  /** The keys of all objects that will be read start with this. */
  readonly prefix: string;
}

/** Throws SettingInvalid or NotSupported. */
export function openBucket({ scheme, name, prefix }: BucketFolderName, environment: S3Environment): Bucket {
  if (scheme === 'gs') return googleBucket(name, prefix, environment);
  return scheme === 'az' ? azureBucket(name, environment) : withS3Objects(s3Bucket(name, environment));
}

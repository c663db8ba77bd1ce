// Checks the S3 settings in the environment that s3:// sources will use. It contacts no server and prints no keys.

import type { S3Environment } from '@thaw/common/environment/s3-environment.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { s3Bucket } from '@thaw/fetching/s3-server.ts';
import type { Check } from './check.ts';

const part = 'S3';

export function checkS3(environment: S3Environment): Check {
  try {
    const { url } = s3Bucket('BUCKET', environment);
    const credentials =
      environment.accessKeyId === undefined ? 'with profile or role credentials, if any' : 'with credentials';
    return { part, state: 'ok', found: `${decodeURI(url.href)}KEY, ${credentials}` };
  } catch (thrown) {
    if (!(thrown instanceof ThawError)) throw thrown;
    return { part, state: 'note', found: thrown.message, advice: 's3:// sources cannot be read until this is fixed' };
  }
}

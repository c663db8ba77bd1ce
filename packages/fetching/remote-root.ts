// The root of a remote dataset: a folder in a bucket, or the folder of a CSV/JSONL file on a web server. Only files
// below it are read.

import type { BucketScheme } from '@thaw/common/data/bucket-address.ts';
import type { S3Environment } from '@thaw/common/environment/s3-environment.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { Bucket } from './bucket.ts';
import { openBucket } from './open-bucket.ts';
import { percentEncoded } from './percent-encoding.ts';
import type { RemoteFile } from './read-remote.ts';
import { withoutSecrets } from './source-url.ts';
import { webServer } from './web-server.ts';

export interface RemoteRoot {
  /** The URL used in manifests and messages: s3://BUCKET/FOLDER or https://HOST/FOLDER. */
  readonly shown: string;
  fileAt(path: string): RemoteFile;
}

export interface BucketRoot extends RemoteRoot {
  readonly bucket: Bucket;
  /** The key prefix of all objects below the root: empty, or ending with a slash. */
  readonly prefix: string;
}

/** Opens `folder`, which is SCHEME://BUCKET or SCHEME://BUCKET/FOLDER. Throws JobInvalid or SettingInvalid. */
export function bucketRoot(folder: string, field: string, environment: S3Environment): BucketRoot {
  const [, scheme = 's3', name, key = ''] = /^(s3|gs|az):\/\/([\w][\w.-]{1,62})(?:\/(.*))?$/s.exec(folder) ?? [];
  if (name === undefined)
    throw invalidSource(
      field,
      folder,
      `${folder.slice(0, 2)}://BUCKET/FOLDER or ${folder.slice(0, 2)}://BUCKET/LIST.csv`,
    );
  const prefix = key.replace(/\/+$/, '');
  if (prefix.split('/').some((part) => part === '.' || part === '..')) {
    throw invalidSource(field, folder, 'a key without the parts "." and ".."');
  }
  const shown = `${scheme}://${name}${prefix && `/${prefix}`}`;
  const keyPrefix = prefix && `${prefix}/`;
  const bucket = openBucket({ scheme: scheme as BucketScheme, name, prefix: keyPrefix }, environment);
  return {
    bucket,
    shown,
    prefix: keyPrefix,
    fileAt: (path) => ({
      server: bucket.server,
      url: new URL(bucket.url.href + encodedKey(keyPrefix + keyOfPath(path))),
      shown: `${shown}/${path}`,
    }),
  };
}

/**
 * Opens the folder of a CSV/JSONL file on a web server. The URL's query may be secret, so it is sent only for that
 * file. Throws JobInvalid.
 */
export function webRoot(list: string, field: string): RemoteRoot & { readonly list: RemoteFile } {
  const url = URL.canParse(list) ? new URL(list) : null;
  if (url === null || url.username !== '' || url.password !== '' || url.hash !== '') {
    throw invalidSource(field, list, 'https://HOST/LIST.csv');
  }
  const folder = new URL('.', url.origin + url.pathname);
  const shown = folder.href.replace(/\/$/, '');
  return {
    shown,
    list: { server: webServer, url, shown: `${url.origin}${url.pathname}` },
    fileAt: (path) => ({
      server: webServer,
      url: new URL(path.split('/').map(percentEncoded).join('/'), folder),
      shown: `${shown}/${path}`,
    }),
  };
}

/** The path for the part of a key below the root. A leading slash gets the prefix "./", so that no path is absolute. */
export function pathOfKey(key: string): string {
  return /^(\.\/)*\//.test(key) ? `./${key}` : key;
}

/** The inverse of pathOfKey(). */
export function keyOfPath(path: string): string {
  return /^(\.\/)+\//.test(path) ? path.slice(2) : path;
}

/** A URL drops the path segment ".", unless the slash after it is encoded. */
function encodedKey(key: string): string {
  return key
    .split('/')
    .map(percentEncoded)
    .join('/')
    .replace(/(?<=^|\/)\.\//g, '.%2F');
}

function invalidSource(field: string, found: string, expected: string): ThawError {
  return new ThawError('JobInvalid', `${field}: found ${withoutSecrets(found)}; expected ${expected}`);
}

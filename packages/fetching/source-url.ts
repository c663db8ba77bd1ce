// Parses a model source URL: `https://host/path/model.h5#sha256=…` or `s3://bucket/path/model.h5#sha256=…`.

import { type BucketScheme, isBucketSource } from '@thaw/common/data/bucket-address.ts';
import type { S3Environment } from '@thaw/common/environment/s3-environment.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { FileServer } from './file-server.ts';
import { openBucket } from './open-bucket.ts';
import { percentEncoded } from './percent-encoding.ts';
import { webServer } from './web-server.ts';

export interface SourceUrl {
  /** The URL to request, without the fragment. */
  readonly url: URL;
  readonly server: FileServer;
  /** The last path segment, safe to use as a file name. */
  readonly name: string;
  /** The expected digest in hexadecimal; null if the URL has none. */
  readonly sha256: string | null;
  /** The URL for messages, without the user info and query, which may contain secrets. */
  readonly shown: string;
}

const fileKinds = /\.(h5|hdf5|keras|onnx|safetensors|json)$/i;
const digestForm = '#sha256= and 64 hexadecimal digits';

export function isRemote(source: string): boolean {
  return /^https?:/.test(source) || isBucketSource(source);
}

/** Parses the URL of a model file. Throws JobInvalid, and for a bucket also SettingInvalid. */
export function parseSourceUrl(source: string, s3: S3Environment = {}): SourceUrl {
  const address = isBucketSource(source) ? parseObjectUrl(source, s3) : parseWebUrl(source);
  if (isFileName(address.name) && fileKinds.test(address.name)) return address;
  throw invalidSource(
    address.shown,
    'one file: .h5, .keras, .onnx, .safetensors, or the model.json of a tfjs layers-model',
  );
}

/** The URL of a sibling file, with the same query, as in tfjs. `name` must pass isFileName(). */
export function siblingUrl(address: SourceUrl, name: string): SourceUrl {
  const url = new URL(address.url);
  url.pathname = url.pathname.replace(/[^/]*$/, encodeURIComponent(name));
  return { ...address, url, name, sha256: null, shown: address.shown.replace(/[^/]*$/, name) };
}

/** Whether a name is safe as that of a file: no path, and not hidden. */
export function isFileName(name: string): boolean {
  return /^\w[\w.+-]{0,199}$/.test(name);
}

function parseWebUrl(source: string): SourceUrl {
  if (!URL.canParse(source)) throw invalidSource(withoutSecrets(source), 'a URL such as https://host/model.h5');
  const url = new URL(source);
  const fragment = url.hash.slice(1);
  url.hash = '';
  const shown = `${url.origin}${url.pathname}`;
  if (url.username !== '' || url.password !== '') {
    throw invalidSource(`a user or password in front of ${url.host}`, 'a URL without credentials');
  }
  const sha256 = digestIn(fragment, shown);
  return { url, server: webServer, name: decoded(lastPart(url.pathname)) ?? '', sha256, shown };
}

/** Keys are literal, as in AWS tools: they are not percent-decoded. */
function parseObjectUrl(source: string, s3: S3Environment): SourceUrl {
  // A key may contain "#", so a fragment starts only after the file's extension, or with the digest.
  const scheme = source.slice(0, 2) as BucketScheme;
  const [, bucketName, key, fragment = ''] =
    /^\w+:\/\/([\w][\w.-]{1,62})\/(.+?)(?:#((?<=\.\w+#)[^/.]*|sha256=.*))?$/.exec(source) ?? [];
  if (bucketName === undefined || key === undefined)
    throw invalidSource(withoutSecrets(source), `${scheme}://BUCKET/KEY`);
  const parts = key.split('/');
  if (parts.some((part) => part === '.' || part === '..'))
    throw invalidSource(source, 'a key without the parts "." and ".."');
  const shown = `${scheme}://${bucketName}/${key}`;
  const sha256 = digestIn(fragment, shown);
  const name = lastPart(key).replace(/[^\w.+-]/g, '_');
  const { url, server } = openBucket({ scheme, name: bucketName, prefix: '' }, s3);
  return { url: new URL(url.href + parts.map(percentEncoded).join('/')), server, name, sha256, shown };
}

function digestIn(fragment: string, shown: string): string | null {
  const [, sha256 = null] = /^sha256=([0-9a-f]{64})$/.exec(fragment) ?? [];
  if (fragment !== '' && sha256 === null) throw invalidSource(`${shown}#${fragment}`, digestForm);
  return sha256;
}

function lastPart(text: string): string {
  return text.slice(text.lastIndexOf('/') + 1);
}

/** Redacts the parts of a URL that may contain a password or token. */
export function withoutSecrets(source: string): string {
  return source.replace(/\/\/[^?#]*@/, '//…@').replace(/\?[^#]*/, '?…');
}

/** Percent-decodes a URL segment; null if it is malformed, such as `%zz`. */
function decoded(part: string): string | null {
  try {
    return decodeURIComponent(part);
  } catch {
    return null;
  }
}

function invalidSource(found: string, expected: string): ThawError {
  return new ThawError('JobInvalid', `spec.model.source: found ${found}; expected ${expected}`);
}

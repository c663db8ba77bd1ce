// Converts an HTTP ETag to the 32-digit file stamp that manifests store. An MD5 ETag is used as is.

import { createHash } from 'node:crypto';
import { ThawError } from '../errors/thaw-error.ts';
import { contentDigits } from './manifest.ts';

export function etagStamp(etag: string): string {
  const [, md5] = /^"([0-9a-f]{32})"$/.exec(etag) ?? [];
  return md5 ?? createHash('sha256').update(etag).digest('hex').slice(0, contentDigits);
}

/** The ETag that S3 would give an object with this MD5. */
export function md5Etag(base64: string): string {
  return `"${Buffer.from(base64, 'base64').toString('hex')}"`;
}

/** The tags by which a listing may name the version of a downloaded object: its ETag first, then its MD5 and its generation. */
export function etagsOf(headers: Headers): string[] {
  // Azure sends Content-MD5 with a whole blob, and another header with a range.
  const ofAzure = headers.get('x-ms-blob-content-md5') ?? (headers.has('x-ms-blob-type') && headers.get('content-md5'));
  const md5 = ofAzure || /\bmd5=([^,\s]+)/.exec(headers.get('x-goog-hash') ?? '')?.[1];
  const generation = headers.get('x-goog-generation');
  return [headers.get('etag') ?? '', ...(md5 ? [md5Etag(md5)] : []), ...(generation ? [`"${generation}"`] : [])];
}

/** An ETag without its quotes and `W/`, in which a server's listings and headers may differ. */
export function bareEtag(etag: string): string {
  return etag.replace(/^(W\/)?"*|"+$/g, '');
}

/** Stamps are part of stored digests, so they keep the listing's spelling of the ETag, and each spelling is tried. */
function matchesStamp(etag: string, stamp: string): boolean {
  const bare = bareEtag(etag);
  return [etag, `"${bare}"`, bare, `W/"${bare}"`].some((spelling) => etagStamp(spelling) === stamp);
}

/** Throws DataInvalid if none of a remote file's etagsOf() matches its stamp. An unknown stamp matches any ETag. */
export function requireStamp(shown: string, etags: readonly string[], stamp: string | undefined): void {
  if (stamp === undefined || etags.some((etag) => matchesStamp(etag, stamp))) return;
  const found = `${shown}: the ETag ${etags[0] || null} differs from the one at the start of the job`;
  throw new ThawError('DataInvalid', `${found}: the data changed during the run`);
}

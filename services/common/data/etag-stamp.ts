// Converts an HTTP ETag to the 32-digit file stamp that manifests store. An MD5 ETag is used as is.

import { createHash } from 'node:crypto';
import { ThawError } from '../errors/thaw-error.ts';
import { contentDigits } from './manifest.ts';

export function etagStamp(etag: string): string {
  const [, md5] = /^"([0-9a-f]{32})"$/.exec(etag) ?? [];
  return md5 ?? createHash('sha256').update(etag).digest('hex').slice(0, contentDigits);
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

/** Throws DataInvalid if a remote file's ETag does not match its stamp. An unknown stamp matches any ETag. */
export function requireStamp(shown: string, etag: string | null, stamp: string | undefined): void {
  if (stamp === undefined || matchesStamp(etag ?? '', stamp)) return;
  const found = `${shown}: the ETag ${etag} differs from the one at the start of the job`;
  throw new ThawError('DataInvalid', `${found}: the data changed during the run`);
}

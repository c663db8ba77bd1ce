// Converts an HTTP ETag to the 32-digit file stamp that manifests store. An MD5 ETag is used as is.

import { createHash } from 'node:crypto';
import { ThawError } from '../errors/thaw-error.ts';
import { contentDigits } from './manifest.ts';

export function etagStamp(etag: string): string {
  const [, md5] = /^"([0-9a-f]{32})"$/.exec(etag) ?? [];
  return md5 ?? createHash('sha256').update(etag).digest('hex').slice(0, contentDigits);
}

/** Throws DataInvalid if a remote file's ETag does not match its stamp. An unknown stamp matches any ETag. */
export function requireStamp(shown: string, etag: string | null, stamp: string | undefined): void {
  if (stamp === undefined || etagStamp(etag ?? '') === stamp) return;
  const found = `${shown}: the ETag ${etag} differs from the one at the start of the job`;
  throw new ThawError('DataInvalid', `${found}: the data changed during the run`);
}

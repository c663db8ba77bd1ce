// Converts an HTTP ETag to the 32-digit file stamp that manifests store. An MD5 ETag is used as is.

import { createHash } from 'node:crypto';
import { contentDigits } from './manifest.ts';

export function etagStamp(etag: string): string {
  const [, md5] = /^"([0-9a-f]{32})"$/.exec(etag) ?? [];
  return md5 ?? createHash('sha256').update(etag).digest('hex').slice(0, contentDigits);
}

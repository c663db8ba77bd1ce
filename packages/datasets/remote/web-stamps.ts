// Identifies the version of each file on a web server, so that cached results are not reused after a file has changed.

import { createHash } from 'node:crypto';
import { type Column, DigestColumn } from '@thaw/common/data/columns.ts';
import { etagStamp } from '@thaw/common/data/etag-stamp.ts';
import { contentDigits } from '@thaw/common/data/manifest.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { extentOf } from '@thaw/common/network/stream-range.ts';
import { type RemoteFile, streamRemote, withRemoteRetries } from '@thaw/fetching/read-remote.ts';
import type { RemoteRoot } from '@thaw/fetching/remote-root.ts';
import pMap from 'p-map';

const field = 'spec.data.source';
const requestsMax = 32;

/** Returns a stamp for each of the paths below `root`, with one request per file. Throws SourceNotFound. */
export async function webStamps(root: RemoteRoot, paths: Column<string>): Promise<DigestColumn> {
  const stamps = new Map<string, string>();
  const look = async (path: string) => void stamps.set(path, await stampOf(root.fileAt(path)).catch(ifRefused));
  await pMap(new Set(paths), look, { concurrency: requestsMax });
  return new DigestColumn(Buffer.from(Array.from(paths, (path) => stamps.get(path)).join(''), 'hex'), contentDigits);
}

/** A file is downloaded only if its server sends neither an ETag nor a modification time. */
export function stampOf(file: RemoteFile): Promise<string> {
  return withRemoteRetries(file, field, async () => {
    let version: string | null = null;
    const inspect = (response: Response): void => {
      const modified = response.headers.get('last-modified');
      version = response.headers.get('etag') ?? (modified && `${modified} ${extentOf(response).fileBytes}`);
    };
    for await (const _ of streamRemote(file, field, { offset: 0, bytes: 1 }, inspect));
    if (version !== null) return etagStamp(version);
    const hash = createHash('sha256');
    for await (const chunk of streamRemote(file, field, { offset: 0 }, () => undefined)) hash.update(chunk);
    return hash.digest('hex').slice(0, contentDigits);
  });
}

/** A missing, denied or empty file becomes a bad sample when it is read. */
function ifRefused(thrown: unknown): string {
  if (thrown instanceof ThawError && thrown.data?.status !== undefined) return etagStamp('');
  throw thrown;
}

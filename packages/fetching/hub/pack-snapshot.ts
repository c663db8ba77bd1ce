// Collects a Hub model's files and cached listings, to copy them into the cache of a machine without Hub access.

import { createHash } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { parseHubName } from './hub-name.ts';
import { cacheListing, openSnapshot, type Snapshot, type SnapshotOptions } from './open-snapshot.ts';

export interface PackedFile {
  /** Path from the cache folder, with '/' between its parts. */
  readonly path: string;
  /** Absolute path of the file on this machine. */
  readonly localPath: string;
  readonly bytes: number;
  /** Digest of the file, in hexadecimal. */
  readonly sha256: string;
}

export interface PackOptions extends SnapshotOptions {
  /** Names of the files to include. Files that the model lacks are skipped. */
  readonly names: readonly string[];
  /** Optionally replaces `names`, based on the files that the model has. */
  readonly namesInstead?: (snapshot: Snapshot) => Promise<readonly string[] | null>;
  /** An empty folder for the listings, which differ from those in the local cache. */
  readonly scratch: string;
}

/**
 * Lists the files to send. Listings come last, because a reader that finds one expects the files to exist. Errors of
 * `openSnapshot` and its `fetch` propagate.
 */
export async function packSnapshot(source: string, packOptions: PackOptions): Promise<PackedFile[]> {
  const { names, namesInstead, scratch, ...options } = packOptions;
  const named = parseHubName(source);
  const snapshot = await openSnapshot(source, options);
  const packed: PackedFile[] = [];
  for (const name of (await namesInstead?.(snapshot)) ?? names) {
    const listed = snapshot.files.find((file) => file.name === name);
    const fetched = await snapshot.fetch(name);
    if (!(listed && fetched)) continue;
    const { file: localFile, sha256 } = fetched;
    packed.push({
      path: relativePath(options.cacheDirectory, localFile),
      localPath: localFile,
      bytes: listed.bytes,
      sha256,
    });
  }
  for (const revision of new Set([snapshot.commit, named.revision])) {
    const localFile = await cacheListing(scratch, { ...named, revision }, snapshot);
    const text = await readFile(localFile);
    const sha256 = createHash('sha256').update(text).digest('hex');
    packed.push({ path: relativePath(scratch, localFile), localPath: localFile, bytes: text.length, sha256 });
  }
  return packed;
}

function relativePath(folder: string, file: string): string {
  return path.relative(folder, file).split(path.sep).join('/');
}

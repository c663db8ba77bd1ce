// Gives each location its storage. While a bucket's folder is mounted, s3://BUCKET/KEY has the path /s3:/BUCKET/KEY, so
// that readers can treat it with node:path like any other. withAddresses() translates such paths in messages.

import path from 'node:path';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { disk } from './disk.ts';
import type { Storage } from './storage.ts';

/** The start of a mounted path, with the scheme as its group. */
export const mountPoint = /\/(s3|gs|az):\//;

const mounts = new Set<{ readonly root: string; readonly storage: Storage }>();

/** The path of an address in a bucket. */
export function mountedPath(address: string): string {
  return `/${address}`.replace(/\/+/g, '/').replace(/\/$/, '');
}

export function isMountedPath(location: string): boolean {
  return location.search(mountPoint) === 0;
}

/** The inverse of mountedPath(). Any other path is returned unchanged. */
export function mountedAddress(location: string): string {
  return isMountedPath(location) ? location.replace(mountPoint, '$1://') : location;
}

/** Runs `work` with `storage` at the path `root`. Its errors name addresses instead of paths. */
export async function withMount<T>(root: string, storage: Storage, work: () => Promise<T>): Promise<T> {
  const mount = { root, storage };
  mounts.add(mount);
  try {
    return await work();
  } catch (thrown) {
    throw errorWithAddresses(thrown);
  } finally {
    mounts.delete(mount);
  }
}

/** A location outside all mounts is on the disk, where a path below the mount point does not exist. */
export function storageOf(location: string): Storage {
  let found: { readonly root: string; readonly storage: Storage } | undefined;
  for (const mount of mounts) {
    const { root } = mount;
    const isInside = location.startsWith(root) && (location.length === root.length || location[root.length] === '/');
    if (isInside && root.length >= (found?.root.length ?? 0)) found = mount;
  }
  return found?.storage ?? disk;
}

export const readFile = (file: string): Promise<Buffer> => storageOf(file).read(file);

export const kindOf = (location: string): ReturnType<Storage['kindOf']> => storageOf(location).kindOf(location);

/**
 * Resolves a path that a file in `folder` lists. Returns null if it leads out of the bucket's dataset, so that the author
 * of a remote table cannot make this machine read its own files or other objects.
 */
export function resolveListed(folder: string, listed: string): string | null {
  const location = path.resolve(folder, listed);
  return isMountedPath(folder) && !storageOf(location).isRemote ? null : location;
}

/** Replaces the paths of mounted buckets by their addresses, in a text or in the texts of plain data. */
export function withAddresses<T>(value: T): T {
  return value === undefined ? value : JSON.parse(JSON.stringify(value).replace(/(?:file:)?\/(s3|gs|az):\//g, '$1://'));
}

export function errorWithAddresses(thrown: unknown): unknown {
  if (!(thrown instanceof ThawError) || !mountPoint.test(thrown.message)) return thrown;
  return new ThawError(thrown.code, withAddresses(thrown.message), { cause: thrown });
}

/** A handler for errors of optional files. It keeps those of a bucket, whose outage must not change a dataset. */
export function nullIfMissing(thrown: unknown): null {
  if (thrown instanceof ThawError) throw thrown;
  return null;
}

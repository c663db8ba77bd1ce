// Locates and protects the cache folder, for setup and all programs.

import { chmodSync, mkdirSync, readdirSync, statSync } from 'node:fs';
import os from 'node:os';
import path from 'node:path';

/**
 * Returns THAW_CACHE, or thaw/ in the user's cache folder. The path is absolute because symlinks point to it. An empty
 * variable counts as unset.
 * @param {NodeJS.ProcessEnv} env
 */
export function cacheDirectory(env) {
  return path.resolve(env.THAW_CACHE || path.join(env.XDG_CACHE_HOME || path.join(homeFolder(), '.cache'), 'thaw'));
}

/** Returns the home folder. Container users without a passwd entry get `/`, as in Docker. */
function homeFolder() {
  try {
    return os.homedir() || os.userInfo().homedir;
  } catch {
    return '/';
  }
}

/**
 * Makes the cache folder private, because it has copies of the samples. A THAW_CACHE that already has
 * files may be a folder with other uses, so only Thaw's folders in it become private.
 * @param {NodeJS.ProcessEnv} env
 */
export function protectCacheDirectory(env) {
  const folder = cacheDirectory(env);
  try {
    if (!env.THAW_CACHE || readdirSync(folder).every((name) => name === lockName)) makePrivate(folder);
    if (deniedBits(statSync(folder).mode) === 0) return;
    for (const name of privateFolders) {
      mkdirSync(path.join(folder, name), { recursive: true });
      makePrivate(path.join(folder, name));
    }
  } catch {
    // Setup has not created it yet, or it is read-only.
  }
}

/** The folders that have samples, their names, or trained weights. */
const privateFolders = 'blobs cut digests downloading features lengths samples sources stages tars written'.split(' ');

export const lockName = 'set-up.lock';
const setgid = 0o2000;
const sticky = 0o1000;

/**
 * Denies other users access to a folder of this user. A setgid folder stays open to its group, which is how Kubernetes
 * shares a volume among pods. A sticky one, such as /tmp, is left alone.
 * @param {string} folder
 */
export function makePrivate(folder) {
  const { mode, uid } = statSync(folder);
  const denied = deniedBits(mode);
  if (denied === 0 || mode & sticky || uid !== process.getuid?.()) return;
  try {
    chmodSync(folder, (mode ^ denied) & 0o7777);
  } catch {
    // Some file systems, such as SMB shares, set the permissions when they are mounted.
  }
}

/** @param {number} mode */
function deniedBits(mode) {
  return mode & (mode & setgid ? 0o007 : 0o077);
}

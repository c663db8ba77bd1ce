// Locates the cache folder for setup and all programs. Reads only the given environment, no files.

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

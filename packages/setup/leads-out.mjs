// Checks whether a relative path escapes its base folder. Used by setup and all programs.

import path from 'node:path';

/**
 * A name that only begins with two dots, such as `..a.png`, stays inside.
 * @param {string} relative as `path.relative` or `path.normalize` returns it
 */
export function escapesFolder(relative) {
  return relative === '..' || relative.startsWith(`..${path.sep}`) || path.isAbsolute(relative);
}

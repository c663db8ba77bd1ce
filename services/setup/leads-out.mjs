// Tells whether a path leaves the folder from which it is given, for set-up and for every program.

import path from 'node:path';

/**
 * A name that only begins with two dots, such as `..a.png`, stays inside.
 * @param {string} relative as `path.relative` or `path.normalize` returns it
 */
export function leadsOut(relative) {
  return relative === '..' || relative.startsWith(`..${path.sep}`) || path.isAbsolute(relative);
}

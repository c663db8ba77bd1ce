// Tells whether a path leaves the folder from which it is given.

import path from 'node:path';

/** `relative`: as `path.relative` returns it. A name that only begins with two dots, such as `..a.png`, stays inside. */
export function leadsOut(relative: string): boolean {
  return relative === '..' || relative.startsWith(`..${path.sep}`) || path.isAbsolute(relative);
}

// The parts of a dataset's paths, which are separated by slashes on every system.

import path from 'node:path';

export function withoutExtension(file: string): string {
  return file.slice(0, file.length - path.posix.extname(file).length);
}

/** Returns the folder of a path with a trailing slash; empty at the top level. */
export function parentOf(file: string): string {
  return file.slice(0, file.lastIndexOf('/') + 1);
}

export function depthOf(file: string): number {
  return file.split('/').length;
}

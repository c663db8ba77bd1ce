// File stamps: the stat attributes that change whenever a file's content does, as in Git's index.

import { fstatSync, type Stats } from 'node:fs';

/** Timestamp granularity of file systems: one kernel clock tick, or two seconds at worst. */
const tickMilliseconds = { fine: 20, coarse: 2000 };

/**
 * A stamp of an open file that any later write will change. For a just-modified file, it waits for the next tick, or
 * returns null if that would take too long.
 */
export function settledStamp(descriptor: number): string | null {
  const stats = fstatSync(descriptor);
  const isFine = stats.ctimeMs % 1000 !== 0;
  const left = stats.ctimeMs + tickMilliseconds[isFine ? 'fine' : 'coarse'] - Date.now();
  if (left <= 0) return stampOf(stats);
  if (left > 2 * tickMilliseconds.fine) return null;
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, left);
  return stampOf(fstatSync(descriptor)) === stampOf(stats) ? stampOf(stats) : null;
}

function stampOf({ dev, ino, size, mtimeMs, ctimeMs }: Stats): string {
  return [dev, ino, size, mtimeMs, ctimeMs].join(' ');
}

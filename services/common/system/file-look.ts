// The look of a file: the attributes that change whenever its content does, as Git's index has them.

import { fstatSync, type Stats } from 'node:fs';

/** File systems give one time to all changes within a tick: of the kernel's clock, or of two seconds at worst. */
const tickMilliseconds = { fine: 20, coarse: 2000 };

/**
 * The look of an open file, which no later change leaves as it is. For a file that was changed a moment ago it waits for
 * the next tick, or gives null where that takes long.
 */
export function settledLook(descriptor: number): string | null {
  const stats = fstatSync(descriptor);
  const isFine = stats.ctimeMs % 1000 !== 0;
  const left = stats.ctimeMs + tickMilliseconds[isFine ? 'fine' : 'coarse'] - Date.now();
  if (left <= 0) return lookOf(stats);
  if (left > 2 * tickMilliseconds.fine) return null;
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, left);
  return lookOf(fstatSync(descriptor)) === lookOf(stats) ? lookOf(stats) : null;
}

function lookOf({ dev, ino, size, mtimeMs, ctimeMs }: Stats): string {
  return [dev, ino, size, mtimeMs, ctimeMs].join(' ');
}

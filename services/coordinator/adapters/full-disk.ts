// Detects a full disk as the cause of an otherwise unexplained failure.

import { statfs } from 'node:fs/promises';
import { storageFailed } from '@thaw/common/errors/storage-failed.ts';
import { fullBytes } from '../../setup/storage-problem.mjs';

export async function isDiskFull(folder: string): Promise<boolean> {
  const free = await statfs(folder)
    .then(({ bavail, bsize }) => bavail * bsize)
    .catch(() => Number.POSITIVE_INFINITY);
  return free <= fullBytes;
}

/**
 * Runs `work` and replaces its error with StorageFailed if the disk is full. A broker on a full disk just stops
 * responding.
 */
export async function orFullDisk<T>(folder: string, work: () => Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (thrown) {
    if (!(await isDiskFull(folder))) throw thrown;
    throw storageFailed({ code: 'ENOSPC' }, folder, "storing the job's state");
  }
}

// The memory that this process and its children may use.

import { readFileSync } from 'node:fs';
import os from 'node:os';

/** In a pod, holds the container's memory limit or, without one, the node's allocatable memory, in bytes. */
export const allocatableMemoryFile = '/etc/thaw-pod/allocatable-memory';

/** The number of bytes: the cgroup's limit where there is one. */
export function availableMemory(): number {
  const limit = process.constrainedMemory();
  return limit && limit < os.totalmem() ? limit : os.totalmem();
}

/** The bytes that can still be allocated before a process is killed or its pod is evicted. The page cache counts as free. */
export function freeMemory(allocatableFile = allocatableMemoryFile): number {
  const [limit, total] = [availableMemory(), os.totalmem()];
  if (limit < total) return Math.min(os.freemem(), limit - unreclaimableBytes());
  // A container cannot see the cgroup that limits all pods, so it assumes that the node's reserved memory is unused.
  const reservedBytes = Math.max(0, total - (Number(textOf(allocatableFile)) || total));
  return os.freemem() - reservedBytes;
}

/** The anonymous and shared memory of this process's cgroup, in cgroup v1 or v2; 0 if it is unknown. */
function unreclaimableBytes(): number {
  const groups = textOf('/proc/self/cgroup');
  const v1 = /^\d+:memory:(.*)$/m.exec(groups)?.[1];
  const [root, group = ''] =
    v1 === undefined ? ['/sys/fs/cgroup', /^0::(.*)$/m.exec(groups)?.[1]] : ['/sys/fs/cgroup/memory', v1];
  // A container without a cgroup namespace has its own group at the root.
  const statistics = textOf(`${root}${group}/memory.stat`) || textOf(`${root}/memory.stat`);
  const counters = statistics.matchAll(v1 === undefined ? /^(?:anon|shmem) (\d+)$/gm : /^total_(?:rss|shmem) (\d+)$/gm);
  return [...counters].reduce((sum, [, bytes]) => sum + Number(bytes), 0);
}

function textOf(file: string): string {
  try {
    return readFileSync(file, 'utf8');
  } catch {
    return '';
  }
}

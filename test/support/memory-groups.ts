// Memory-limiting cgroups, v1 or v2. Creating one requires root on Linux.

import { access, mkdir, rmdir, writeFile } from 'node:fs/promises';
import path from 'node:path';

export interface Hierarchy {
  readonly folder: string;
  /** Name of a group's file with its limit in bytes. */
  readonly limit: string;
}

const hierarchies: readonly Hierarchy[] = [
  { folder: '/sys/fs/cgroup/memory', limit: 'memory.limit_in_bytes' },
  { folder: '/sys/fs/cgroup', limit: 'memory.max' },
];

/** False where the process is gone. */
export async function moveTo(group: string, pid: number): Promise<boolean> {
  return writeFile(path.join(group, 'cgroup.procs'), String(pid)).then(
    () => true,
    () => false,
  );
}

/** Returns the hierarchy in which cgroups can be created, or null. */
export async function hierarchy(): Promise<Hierarchy | null> {
  for (const one of hierarchies) {
    const trial = path.join(one.folder, `thaw-trial-${process.pid}`);
    try {
      await mkdir(trial);
      await access(path.join(trial, one.limit));
      return one;
    } catch {
      // Try the next hierarchy, if any.
    } finally {
      await rmdir(trial).catch(() => undefined);
    }
  }
  return null;
}

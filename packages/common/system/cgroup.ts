// Reads this process's cgroup files, which contain a container's limits and the kernel's enforcement counters.

import { readFileSync } from 'node:fs';
import path from 'node:path';

/** Reads a file as text; null where there is no such file. */
export type ReadText = (file: string) => string | null;

const root = '/sys/fs/cgroup';

/** Reads a cgroup file; null if it does not exist. `controller`: the cgroup v1 controller, or null for cgroup v2. */
export function readCgroupFile(name: string, controller: string | null, read: ReadText = readText): string | null {
  const line =
    controller === null ? /^0::(\/.*)$/m : new RegExp(`^\\d+:(?:[^:]+,)?${controller}(?:,[^:]+)?:(/.*)$`, 'm');
  const [, group = '/'] = line.exec(read('/proc/self/cgroup') ?? '') ?? [];
  const folder = path.join(root, controller ?? '');
  // In a container, the path may be the host's, while the container's own cgroup is mounted at the root.
  return read(path.join(folder, group, name)) ?? read(path.join(folder, name));
}

export function readText(file: string): string | null {
  try {
    return readFileSync(file, 'utf8');
  } catch {
    return null;
  }
}

// Counts the CPU cores that this process and its children may use.

import os from 'node:os';
import { type ReadText, readCgroupFile } from './cgroup.ts';

/** Returns at least 1. */
export function usableCpuCores(): number {
  return Math.max(1, Math.floor(Math.min(os.availableParallelism(), cgroupCpuLimit() ?? Number.POSITIVE_INFINITY)));
}

/** Returns the cgroup CPU limit in cores (cgroup v2, falling back to v1), or null if there is none. */
export function cgroupCpuLimit(read?: ReadText): number | null {
  const [quota, period] = readCgroupFile('cpu.max', null, read)?.trim().split(' ') ?? [
    readCgroupFile('cpu.cfs_quota_us', 'cpu', read),
    readCgroupFile('cpu.cfs_period_us', 'cpu', read),
  ];
  // The values `max` and -1 mean no limit.
  const limit = Number(quota ?? Number.NaN) / Number(period ?? Number.NaN);
  return Number.isFinite(limit) && limit > 0 ? limit : null;
}

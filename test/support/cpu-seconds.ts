// CPU time of other processes, as reported by Linux.

import { readFileSync } from 'node:fs';

/** Linux clock ticks per second. */
const ticksPerSecond = 100;

/** Total CPU time of these processes since they started. */
export function cpuSeconds(pids: readonly number[]): number {
  const ticks = pids.map((pid) => {
    const fields = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1]?.split(' ') ?? [];
    return Number(fields[11]) + Number(fields[12]);
  });
  return ticks.reduce((total, of) => total + of, 0) / ticksPerSecond;
}

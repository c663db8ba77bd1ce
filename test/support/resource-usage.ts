// Measures the CPU time and memory of a run's processes on Linux. They are polled several times a second, and an exited
// process keeps its last reading.

import { readFileSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import { cpuSeconds } from './cpu-seconds.ts';
import type { Relative, ThawProcess } from './thaw-process.ts';

export interface ResourceUsage {
  /** The total CPU time of all processes so far. */
  processorSeconds(): number;
  /** The peak memory per process role, including mapped files. */
  peakBytes(): Readonly<Partial<Record<Relative['role'], number>>>;
}

const pollMilliseconds = 250;
/** Finding the processes takes far longer than polling them. */
const looksPerSearch = 12;

/** Monitors a run until it ends, and calls `onPoll` after each poll. */
export function watchResourceUsage(thaw: ThawProcess, onPoll?: (used: ResourceUsage) => void): ResourceUsage {
  const seconds = new Map<number, number>();
  const peaks: Partial<Record<Relative['role'], number>> = {};
  const used: ResourceUsage = {
    processorSeconds: () => [...seconds.values()].reduce((sum, one) => sum + one, 0),
    peakBytes: () => peaks,
  };
  const look = ({ pid, role }: Relative): void => {
    try {
      seconds.set(pid, cpuSeconds([pid]));
      const kilobytes = /^VmHWM:\s+(\d+) kB$/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1] ?? 0;
      peaks[role] = Math.max(peaks[role] ?? 0, 1024 * Number(kilobytes));
    } catch {
      // The process has just ended.
    }
  };
  const watch = async (): Promise<void> => {
    let family: readonly Relative[] = [];
    let looks = 0;
    do {
      if (looks++ % looksPerSearch === 0) family = await thaw.family();
      for (const one of [{ pid: thaw.pid, role: 'other' } as const, ...family]) look(one);
      onPoll?.(used);
    } while (await Promise.race([thaw.ended.then(() => false), delay(pollMilliseconds, true)]));
  };
  void watch();
  return used;
}

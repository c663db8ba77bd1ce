// Measures the CPU time of video decoding, most of which is spent in ffmpeg processes.

import { readdirSync, readFileSync } from 'node:fs';

const ticksPerSecond = 100;

/** CPU time of this process, its shells and their children. */
export function cpuSeconds(): number {
  let ticks = 0;
  for (const pid of readdirSync('/proc').filter((name) => /^\d+$/.test(name))) {
    const fields = statOf(pid);
    const isShell = fields[1] === String(process.pid);
    // utime and stime, plus cutime and cstime for exited children.
    if (isShell || pid === String(process.pid)) {
      for (const field of isShell ? [11, 12, 13, 14] : [11, 12]) ticks += Number(fields[field]);
    }
  }
  return ticks / ticksPerSecond;
}

/** The stat fields after the command name; empty if the process has exited. */
function statOf(pid: string): string[] {
  try {
    return readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ').at(-1)?.split(' ') ?? [];
  } catch {
    return [];
  }
}

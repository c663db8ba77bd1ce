// Checks whether a local process is still running, by PID. A zombie counts as exited, because in a container without an
// init process it is never reaped.

import { readFileSync } from 'node:fs';

/**
 * Identifies a process by boot ID and start time, which guards against PID reuse, even across reboots. Null if the
 * system does not provide them.
 */
export function processIdentity(pid: number): string | null {
  try {
    const boot = readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim();
    return `${boot} ${statusOf(pid)[startField]}`;
  } catch {
    return null;
  }
}

/** Whether the process is running. Pass its `identity`, if known, to guard against PID reuse. */
export function isRunning(pid: number, identity?: string): boolean {
  return pidExists(pid) && !isZombie(pid) && (identity === undefined || identity === processIdentity(pid));
}

function pidExists(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch (thrown) {
    return (thrown as NodeJS.ErrnoException).code === 'EPERM';
  }
}

function isZombie(pid: number): boolean {
  try {
    return ['Z', 'X'].includes(statusOf(pid)[0] as string);
  } catch {
    return false;
  }
}

/** Index of `starttime` in the result of statusOf(). */
const startField = 19;

/**
 * The fields of a process' status from the third on (proc_pid_stat(5)). They follow its name, which may hold anything.
 * Throws where there is no such process.
 */
function statusOf(pid: number): readonly string[] {
  const status = readFileSync(`/proc/${pid}/stat`, 'utf8');
  return status.slice(status.lastIndexOf(')') + 2).split(' ');
}

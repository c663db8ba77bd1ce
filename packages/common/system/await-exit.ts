// Limits the wait for the end of a child process. A process that is blocked in a driver ignores even SIGKILL.

import type { ChildProcess } from 'node:child_process';
import { exitSeconds } from '../failures/time-limits.ts';

/** Resolves to false if `ended` has not resolved in time. The child then no longer keeps this process alive. */
export async function awaitExit(child: ChildProcess, ended: Promise<unknown>, seconds = exitSeconds): Promise<boolean> {
  let timer: NodeJS.Timeout | undefined;
  const expired = new Promise<boolean>((resolve) => {
    timer = setTimeout(() => resolve(false), 1000 * seconds);
  });
  const hasEnded = await Promise.race([ended.then(() => true), expired]).finally(() => clearTimeout(timer));
  if (hasEnded) return true;
  for (const pipe of child.stdio) pipe?.destroy();
  if (child.connected) child.disconnect();
  child.unref();
  return false;
}

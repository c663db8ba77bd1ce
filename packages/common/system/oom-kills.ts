// Detects whether the kernel's OOM killer ended a child process. The parent sees only a SIGKILL, but the kernel counts
// OOM kills per cgroup and per machine.

import os from 'node:os';
import { bytesText } from '../text/number-text.ts';
import { type ReadText, readCgroupFile, readText } from './cgroup.ts';

interface Kills {
  readonly count: number;
  /**
   * Whether the kills were counted for this process' own control group. Those of the machine may be of other processes.
   */
  readonly isOwn: boolean;
}

/** OOM kills already attributed to a child. Each kill explains only one child's exit. */
let explained = 0;

/**
 * Call this when a child starts, and call the returned function if the child gets SIGKILL. That returns an
 * out-of-memory explanation with the memory limit, or null if there was no OOM kill.
 */
export function watchOomKills(read: ReadText = readText): () => string | null {
  const before = killsSoFar(read);
  return () => {
    const now = killsSoFar(read);
    const known = Math.max(before.count, explained);
    if (now.count <= known) return null;
    explained = known + 1;
    return `the kernel ${now.isOwn ? '' : 'probably '}killed it because it ran out of memory (${limitText()})`;
  };
}

function killsSoFar(read: ReadText): Kills {
  const cgroupText =
    readCgroupFile('memory.events', null, read) ?? readCgroupFile('memory.oom_control', 'memory', read);
  const cgroupCount = countIn(cgroupText);
  return cgroupCount === null
    ? { count: countIn(read('/proc/vmstat')) ?? 0, isOwn: false }
    : { count: cgroupCount, isOwn: true };
}

function countIn(text: string | null): number | null {
  const [, count] = /^oom_kill (\d+)$/m.exec(text ?? '') ?? [];
  return count === undefined ? null : Number(count);
}

function limitText(): string {
  const limit = process.constrainedMemory();
  if (limit > 0 && limit < os.totalmem()) return `its cgroup limit is ${bytesText(limit)}`;
  return `the machine has ${bytesText(os.totalmem())}`;
}

/** The remedy for an OOM kill, for error messages. */
export const memoryRemedy = 'give it more memory, or lower trainers.replicas or train.microBatch';

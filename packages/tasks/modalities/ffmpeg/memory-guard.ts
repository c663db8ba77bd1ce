// Kills an unusually large decoder shortly before the kernel would. With cgroup v2, Kubernetes has the kernel kill all
// processes of the container instead, so one huge video would end every trainer that takes it over.

import { readFileSync } from 'node:fs';
import { freeMemory } from '@thaw/common/system/available-memory.ts';

/** A decoder fills at most about 100 MB of new memory in this time. */
const pollMilliseconds = 25;
/** Several polls' worth, and more than the 100 MiB below which a kubelet evicts pods. */
const freeBytesMin = 384 * 2 ** 20;

/** Watches the children of a shell, and returns the function that ends the watch. Does nothing without /proc. */
export function guardMemory(shellPid: number | undefined, ordinaryBytes: number): () => void {
  const timer = setInterval(() => {
    try {
      const children = readFileSync(`/proc/${shellPid}/task/${shellPid}/children`, 'utf8').match(/\d+/g) ?? [];
      const large = children.map(Number).find((pid) => anonymousBytesOf(pid) > ordinaryBytes);
      if (large !== undefined && freeMemory() < freeBytesMin) process.kill(large, 'SIGKILL');
    } catch {
      // The decoder has just exited.
    }
  }, pollMilliseconds).unref();
  return () => clearInterval(timer);
}

function anonymousBytesOf(pid: number): number {
  return 1024 * Number(/^RssAnon:\s+(\d+) kB$/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1] ?? 0);
}

// Lowers the CPU priority of a departing trainer. Freeing its hundreds of megabytes would otherwise stall the remaining
// trainers on the same machine.

import { writeFileSync } from 'node:fs';
import os from 'node:os';

const { PRIORITY_LOW: priority } = os.constants.priority;

/** Lowers this process's priority, if the system allows it. */
export function lowerCpuPriority(): void {
  try {
    os.setPriority(priority);
    // Linux autogroups schedule sessions before processes, and every trainer has its own session.
    writeFileSync('/proc/self/autogroup', `${priority}`);
  } catch {
    // Without this the trainer leaves at its usual priority.
  }
}

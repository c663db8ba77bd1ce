// A retry deadline and timing whose pauses only advance a fake clock.

import type { RetryTiming } from '../network/request-retries.ts';
import { RetryDeadline } from '../network/retry-deadline.ts';

/** `changes` records each problem that is reported, and null for the end of a wait. */
export function instantRetries(random = () => 1) {
  const pauses: number[] = [];
  const changes: (string | null)[] = [];
  const monotonic = (): number => pauses.reduce((sum, pause) => sum + pause, 0);
  const timing: RetryTiming = { pause: async (milliseconds) => pauses.push(milliseconds), random };
  const deadline = new RetryDeadline((problem) => changes.push(problem), { monotonic });
  return { deadline, timing, pauses, changes, seconds: () => monotonic() / 1000 };
}

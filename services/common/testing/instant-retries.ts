// A bucket patience and retry timing whose pauses only advance a fake clock.

import { BucketPatience } from '../network/bucket-patience.ts';
import type { RetryTiming } from '../network/retry-request.ts';

/** `changes` records each problem that is reported, and null for the end of a wait. */
export function instantRetries(random = () => 1) {
  const pauses: number[] = [];
  const changes: (string | null)[] = [];
  const monotonic = (): number => pauses.reduce((sum, pause) => sum + pause, 0);
  const timing: RetryTiming = { pause: async (milliseconds) => pauses.push(milliseconds), random };
  const patience = new BucketPatience((problem) => changes.push(problem), { monotonic });
  return { patience, timing, pauses, changes, seconds: () => monotonic() / 1000 };
}

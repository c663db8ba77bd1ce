// Counts dropped frames and reports the totals about once a second, so a flood of invalid frames costs no more than
// reading them.

import type { RefusalReason } from '@thaw/common/wire/frames/frame.ts';

const reportMilliseconds = 1000;

export interface RefusalCounter {
  add(reason: RefusalReason): void;
  /** Reports the counts when it is time. `now`: monotonic milliseconds. */
  tick(now: number): void;
}

export function refusalCounter(report: (reason: RefusalReason, count: number) => void): RefusalCounter {
  const counts = new Map<RefusalReason, number>();
  let reportAt = 0;
  return {
    add: (reason) => void counts.set(reason, (counts.get(reason) ?? 0) + 1),
    tick(now) {
      if (now < reportAt) return;
      reportAt = now + reportMilliseconds;
      for (const [reason, count] of counts) report(reason, count);
      counts.clear();
    },
  };
}

// Divides a trainer's time among resources. The compute thread knows only that it waits for samples. That time is a wait
// for the bucket while the oldest requested samples are still downloading, and a wait for decoding otherwise.

import type { ResourceSeconds } from '@thaw/results/outlook.ts';
import type { ProgressBoard } from '@thaw/training/link/progress-board.ts';

export interface ResourceLedger {
  /** Call this whenever the oldest requested samples start or cease to lack a file. */
  setDownloading(isDownloading: boolean): void;
  /** The totals since the process started. They never decrease. */
  seconds(): ResourceSeconds;
}

export function resourceLedger(board: Pick<ProgressBoard, 'useSeconds'>): ResourceLedger {
  const totals = { idle: 0, compute: 0, bucket: 0, decoding: 0, cache: 0, recomputation: 0, exchange: 0 };
  let samplesCause: 'bucket' | 'decoding' = 'decoding';
  const seconds = (): ResourceSeconds => {
    const { samples, ...others } = board.useSeconds();
    // Another thread writes the board concurrently, so a total may briefly appear to decrease.
    totals[samplesCause] += Math.max(0, samples - totals.bucket - totals.decoding);
    for (const use of ['idle', 'compute', 'cache', 'recomputation', 'exchange'] as const)
      totals[use] = Math.max(totals[use], others[use]);
    return { ...totals };
  };
  return {
    seconds,
    setDownloading(isDownloading) {
      seconds();
      samplesCause = isDownloading ? 'bucket' : 'decoding';
    },
  };
}

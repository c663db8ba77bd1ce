// Detects a hung GPU in a trainer that has to exit: it was released, its job has ended, or its session has failed. The
// coordinator no longer watches such a trainer, whose process would otherwise hold its GPU forever.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { callKindOf, hangDetector } from '@thaw/common/failures/hang-detector.ts';
import type { ProgressBoard } from '@thaw/training/link/progress-board.ts';

export interface ExitWatch {
  /** Call it when the trainer has to exit. */
  start(): void;
  /** Call it once per second. */
  beat(): void;
}

export function exitWatch(
  board: Pick<ProgressBoard, 'get' | 'isCompiling'>,
  onHang: (error: ThawError) => void,
): ExitWatch {
  const detect = hangDetector();
  let isStarted = false;
  let turns = 0;
  return {
    start() {
      isStarted = true;
    },
    beat() {
      if (!isStarted) return;
      const [call, isCompiling] = [board.get('deviceCall'), board.isCompiling()];
      const kind = callKindOf(call, isCompiling);
      // A compilation counts as a separate call. `turns` always advances, so only GPU calls have a limit.
      const found = detect({ kind, calls: isCompiling ? -call : call, turns: ++turns, cpuMicroseconds: 0 });
      if (found !== null) onHang(new ThawError('TrainerHung', `hung while exiting: ${found}`));
    },
  };
}

// Detects a hung GPU in a trainer that has to exit: it was released, its job has ended, or its session has failed. The
// coordinator no longer watches such a trainer, whose process would otherwise hold its GPU forever.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { hangTimeout } from '@thaw/common/failures/time-limits.ts';
import { heartbeatMilliseconds } from './heartbeat.ts';
import type { ProgressBoard } from './progress-board.ts';

export interface ExitWatch {
  /** Call it when the trainer has to exit. */
  start(): void;
  /** Call it once per heartbeat. It counts heartbeats, so the time in which the process is paused does not count. */
  beat(): void;
}

export function exitWatch(
  board: Pick<ProgressBoard, 'get' | 'isCompiling'>,
  onHang: (error: ThawError) => void,
): ExitWatch {
  let isStarted = false;
  let seen = { call: 0, isCompiling: false, seconds: 0 };
  return {
    start() {
      isStarted = true;
    },
    beat() {
      if (!isStarted) return;
      const [call, isCompiling] = [board.get('deviceCall'), board.isCompiling()];
      const isSame = call > 0 && call === seen.call && isCompiling === seen.isCompiling;
      seen = { call, isCompiling, seconds: isSame ? seen.seconds + heartbeatMilliseconds / 1000 : 0 };
      if (seen.seconds < (isCompiling ? hangTimeout.compilingSeconds : hangTimeout.aloneSeconds)) return;
      onHang(new ThawError('TrainerHung', `hung while exiting: the GPU has not responded for ${seen.seconds} s`));
    },
  };
}

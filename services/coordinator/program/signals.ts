// What a coordinator does when it gets a signal, or loses its launcher.

import type { WaysToEnd } from '../run-job.ts';
import { exitStatus } from './ending.ts';
import type { Launcher } from './launcher.ts';

type Signalled = Pick<NodeJS.Process, 'on' | 'exit'>;

/**
 * Ends the job in good order on SIGTERM and SIGINT, and at once on a second signal. When the launcher is gone, so are
 * the trainers that it had started, and nobody could take a snapshot; then the job is cancelled.
 */
export function endWhenAsked(own: Signalled, { stop, cancel }: WaysToEnd, launcher: Launcher | null): void {
  let signals = 0;
  for (const signal of ['SIGTERM', 'SIGINT'] as const) {
    own.on(signal, () => {
      if (signals > 0) own.exit(exitStatus.cancelled);
      signals += 1;
      stop(signal);
    });
  }
  void launcher?.gone.then(() => cancel('the launcher is gone'));
}

/**
 * Exits at once on a signal. All decisions are stored and trainers go on meanwhile, so there is nothing to put in
 * order.
 */
export function leaveToNextOne(own: Signalled): void {
  for (const signal of ['SIGTERM', 'SIGINT'] as const) own.on(signal, () => own.exit(exitStatus.succeeded));
}

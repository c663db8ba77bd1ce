// Handles signals and the exit of the launcher.

import type { ShutdownHandle } from '../run-job.ts';
import { exitStatus } from './ending.ts';
import type { Launcher } from './launcher.ts';

type SignalSource = Pick<NodeJS.Process, 'on' | 'exit'>;

/**
 * Shuts down gracefully on SIGTERM or SIGINT, and immediately on a second signal. If the launcher exits, its trainers
 * are gone too and cannot save a checkpoint, so the job is cancelled.
 */
export function handleShutdown(
  nodeProcess: SignalSource,
  { stop, cancel }: ShutdownHandle,
  launcher: Launcher | null,
): void {
  let signals = 0;
  for (const signal of ['SIGTERM', 'SIGINT'] as const) {
    nodeProcess.on(signal, () => {
      if (signals > 0) nodeProcess.exit(exitStatus.cancelled);
      signals += 1;
      stop(signal);
    });
  }
  void launcher?.gone.then(() => cancel('the launcher exited'));
}

/**
 * Exits immediately on a signal. No cleanup is needed, because all decisions are stored and the trainers keep running.
 */
export function exitOnSignal(nodeProcess: SignalSource): void {
  for (const signal of ['SIGTERM', 'SIGINT'] as const)
    nodeProcess.on(signal, () => nodeProcess.exit(exitStatus.succeeded));
}

// Operator shutdown. On a signal it releases its lease, so that the next operator can start immediately.

import type { Logger } from '@thaw/common/system/logger.ts';
import type { StoredLease } from '../adapters/lease.ts';

export interface Shutdown {
  /** Aborts when the operator ends. */
  readonly signal: AbortSignal;
  /** Registers the lease to release on a signal. */
  hold(lease: StoredLease): void;
  /** Ends the process with status 1, because its lease could not be renewed. */
  endWithoutLease(): Promise<void>;
}

/**
 * Exits on SIGTERM and SIGINT. Even a standby operator needs the handlers, because PID 1 in a container ignores
 * unhandled signals.
 */
export function handleShutdown(
  currentProcess: Pick<NodeJS.Process, 'once' | 'exit'>,
  log: Pick<Logger, 'info'>,
): Shutdown {
  const ending = new AbortController();
  let lease: StoredLease | null = null;
  const end = async (reason: string, status: number): Promise<void> => {
    log.info({ reason }, 'the operator is shutting down');
    ending.abort();
    if (lease && status === 0) await lease.release();
    currentProcess.exit(status);
  };
  for (const name of ['SIGTERM', 'SIGINT'] as const) currentProcess.once(name, () => void end(name, 0));
  return {
    signal: ending.signal,
    hold(running) {
      lease = running;
    },
    endWithoutLease: () => end('the lease was lost', 1),
  };
}

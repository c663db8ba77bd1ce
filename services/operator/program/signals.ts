// How an operator ends: on a signal it gives its lease up, so that the next one can begin at once.

import type { Logger } from '@thaw/common/system/logger.ts';
import type { HeldLease } from '../adapters/lease.ts';

export interface Ending {
  /** Aborts when the operator ends. */
  readonly signal: AbortSignal;
  /** Names the lease that a signal gives up from now on. */
  hold(lease: HeldLease): void;
  /** Ends the process with status 1, because its lease could not be renewed. */
  endWithoutLease(): Promise<void>;
}

/**
 * Ends the process on SIGTERM and SIGINT. The handlers are needed even while another operator is at work: the first
 * process of a container ignores a signal without one.
 */
export function endWhenAsked(own: Pick<NodeJS.Process, 'once' | 'exit'>, log: Pick<Logger, 'info'>): Ending {
  const ending = new AbortController();
  let lease: HeldLease | null = null;
  const end = async (reason: string, status: number): Promise<void> => {
    log.info({ reason }, 'the operator ends');
    ending.abort();
    if (lease && status === 0) await lease.release();
    own.exit(status);
  };
  for (const name of ['SIGTERM', 'SIGINT'] as const) own.once(name, () => void end(name, 0));
  return {
    signal: ending.signal,
    hold(held) {
      lease = held;
    },
    endWithoutLease: () => end('another operator may begin', 1),
  };
}

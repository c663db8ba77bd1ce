// Tracks the trainers that the coordinator rejected, from the job's events. The rejection explains why such a trainer
// exited better than its exit status does.

import { type ErrorCode, errorCodeOf } from '@thaw/common/errors/catalogue.ts';
import { newEvents } from '@thaw/results/job-event.ts';

export interface Refused {
  readonly code: ErrorCode;
  readonly message: string;
}

export interface Refusals {
  /** Processes new event lines. */
  note(lines: readonly string[]): void;
  /** Resolves when the named trainer is rejected, or immediately if it already was. */
  of(trainer: string): Promise<Refused>;
}

export function trackRefusals(): Refusals {
  const refused = new Map<string, Refused>();
  const waiting: (() => void)[] = [];
  return {
    note(lines) {
      for (const { event } of newEvents(lines, 0)) {
        if (event.kind !== 'trainerRefused') continue;
        refused.set(event.trainer, { code: errorCodeOf(event.code), message: event.message });
      }
      for (const resolve of waiting.splice(0)) resolve();
    },
    async of(trainer) {
      for (;;) {
        const found = refused.get(trainer);
        if (found) return found;
        await new Promise<void>((resolve) => {
          waiting.push(resolve);
        });
      }
    },
  };
}

// A bounded event queue that the loop drains in batches. On overflow, one final event fails the job and later events
// are dropped. Posting never throws, because socket and timer handlers call it.

import type { CoreEvent } from '../core/state/events.ts';

export const inboxEventsMax = 10_000;

export interface Inbox {
  post(event: CoreEvent): void;
  /** Ends a wait without an event. */
  wake(): void;
  /** Removes and returns all waiting events, oldest first. */
  drain(): CoreEvent[];
  /** Resolves when an event is waiting, or after `wake`. */
  filled(): Promise<void>;
  readonly depth: number;
}

const overflow: CoreEvent = {
  kind: 'broken',
  code: 'Internal',
  message: `the coordinator's event queue is full (${inboxEventsMax} events): events arrive faster than they are processed`,
};

export function createInbox(): Inbox {
  let events: CoreEvent[] = [];
  let resolveWait: (() => void) | null = null;
  const wake = (): void => {
    resolveWait?.();
    resolveWait = null;
  };
  return {
    wake,
    post(event) {
      if (events.length > inboxEventsMax) return;
      events.push(events.length < inboxEventsMax ? event : overflow);
      wake();
    },
    drain() {
      const taken = events;
      events = [];
      return taken;
    },
    filled: () =>
      events.length > 0
        ? Promise.resolve()
        : new Promise((resolve) => {
            resolveWait = resolve;
          }),
    get depth() {
      return events.length;
    },
  };
}

// Keeps one control stream to the coordinator open: reconnects with backoff, passes every message to the session, and
// reports when the coordinator has been unreachable for too long.

import { type ServiceError, status } from '@grpc/grpc-js';
import type { SessionClient } from '@thaw/proto/gen/thaw/v1/Session.ts';
import type { Session } from './session.ts';

/** How long one attempt to reach the coordinator may take. */
const attemptSeconds = 10;
const firstRetryMilliseconds = 100;
const lastRetryMilliseconds = 1000;
/** How long closing waits for the coordinator to receive pending messages. */
const closeMilliseconds = 1000;

export interface StreamEvents {
  /** How many seconds to wait for an unreachable coordinator before giving up. */
  patienceSeconds(): number;
  /** Called when an open stream breaks, before reconnecting. */
  lost(reason: string): void;
  /** Called when reconnecting stops, after `seconds` without a connection. */
  givenUp(seconds: number, reason: string): void;
  /** Called when access is denied, which retrying cannot fix. */
  denied(reason: string): void;
}

export interface OpenStream {
  /** Half-closes the stream after flushing pending writes, and stops reconnecting. */
  close(): Promise<void>;
}

export function keepSessionOpen(client: SessionClient, session: Session, events: StreamEvents): OpenStream {
  let closing = false;
  let call: ReturnType<SessionClient['open']> | null = null;
  let disconnectedAt = performance.now();
  let retryMilliseconds = firstRetryMilliseconds;
  let retry: NodeJS.Timeout | undefined;

  const ended = (reason: string): void => {
    if (call === null) return;
    call = null;
    if (session.connected()) {
      session.lost();
      disconnectedAt = performance.now();
      if (!closing) events.lost(reason);
    }
    if (closing) return;
    const disconnectedSeconds = (performance.now() - disconnectedAt) / 1000;
    if (disconnectedSeconds > events.patienceSeconds()) {
      events.givenUp(Math.round(disconnectedSeconds), reason);
      return;
    }
    retry = setTimeout(open, retryMilliseconds);
    retryMilliseconds = Math.min(2 * retryMilliseconds, lastRetryMilliseconds);
  };

  const open = (): void => {
    const opened = client.open();
    call = opened;
    opened.on('metadata', () => {
      retryMilliseconds = firstRetryMilliseconds;
    });
    opened.on('data', (message) => session.received(message));
    opened.on('error', ({ code, details, message }: ServiceError) => {
      if (call !== opened) return;
      if (!isDenial(code)) return ended(message);
      call = null;
      events.denied(details);
    });
    opened.on('end', () => {
      if (call === opened) ended('the coordinator ended the stream');
    });
    client.waitForReady(Date.now() + attemptSeconds * 1000, (error) => {
      if (call !== opened) return;
      if (error) ended(error.message);
      else session.opened({ send: (message) => opened.write(message), end: () => opened.end() });
    });
  };
  open();

  return {
    async close() {
      closing = true;
      clearTimeout(retry);
      const last = call;
      if (last) {
        await new Promise<void>((resolve) => {
          const timer = setTimeout(resolve, closeMilliseconds);
          last.once('end', () => {
            clearTimeout(timer);
            resolve();
          });
          last.once('error', () => {
            clearTimeout(timer);
            resolve();
          });
          last.end();
        });
      }
      client.close();
    },
  };
}

function isDenial(code: status): boolean {
  return code === status.UNAUTHENTICATED || code === status.PERMISSION_DENIED;
}

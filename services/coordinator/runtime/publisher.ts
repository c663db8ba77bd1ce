// Publishes outbox entries to the event stream in order. It retries while the broker is unreachable; only the broker
// timeout ends the job. If the stream fails, entries still go to the file, so the file always records the outcome.

import { setTimeout as delay } from 'node:timers/promises';
import { type ThawError, toThawError } from '@thaw/common/errors/thaw-error.ts';
import { eventLine } from '../core/state/event-log.ts';
import type { OutboxEvent } from '../core/state/state.ts';
import type { EventStream } from './ports.ts';

export interface Publisher {
  /** Publishes the entries of the stored outbox; those that are in progress already are skipped. */
  offer(outbox: readonly OutboxEvent[]): void;
  /** Called when the job ends without a broker: later entries go to the file only. */
  streamGone(): void;
  /** Resolves when all offered entries are published or given up. */
  idle(): Promise<void>;
  /** Lines published so far, from number `from` on; the oldest are dropped past linesMax. */
  lines(from: number): { readonly lines: readonly string[]; readonly next: number };
}

export interface PublisherHandlers {
  published(event: OutboxEvent): void;
  failed(error: ThawError): void;
}

export const linesMax = 1000;
/** Maximum attempts to publish an entry. Together they outlast the broker timeout. */
const attemptsMax = 200;
const retryMilliseconds = 250;

/**
 * `before`: lines that an earlier process has published, oldest first. `retriesForever`: attempts are unlimited, and only
 * the broker's own deadline counts.
 */
export function createPublisher(
  stream: EventStream,
  handlers: PublisherHandlers,
  before: readonly string[] = [],
  retriesForever = false,
): Publisher {
  const attempts = retriesForever ? Number.POSITIVE_INFINITY : attemptsMax;
  const recent: string[] = before.slice(-linesMax);
  let dropped = 0;
  let offered = 0;
  let work: Promise<void> = Promise.resolve();
  let destination: 'stream' | 'file' | 'none' = 'stream';

  /** Publishes an event, and returns whether the stream has it. */
  const append = async (event: OutboxEvent): Promise<boolean> => {
    for (let attempt = 1; destination === 'stream'; attempt++) {
      try {
        await stream.append(event);
        return true;
      } catch (thrown) {
        const error = toThawError(thrown, 'BrokerLost');
        if (error.code === 'BrokerLost' && attempt < attempts) await delay(retryMilliseconds);
        else if (destination === 'stream') {
          destination = 'file';
          handlers.failed(error);
        }
      }
    }
    return false;
  };

  const publish = async (event: OutboxEvent): Promise<void> => {
    const isPublished = await append(event);
    if (!isPublished && destination === 'file') {
      // Stop writing so that the file has no gap. The job's failure has already been reported.
      await stream.project(event).catch(() => {
        destination = 'none';
      });
    }
    recent.push(eventLine(event));
    if (recent.length > linesMax) dropped += recent.splice(0, recent.length - linesMax).length;
    if (isPublished) handlers.published(event);
  };

  return {
    offer(outbox) {
      for (const event of outbox) {
        if (event.sequence <= offered) continue;
        offered = event.sequence;
        work = work.then(() => publish(event));
      }
    },
    streamGone() {
      if (destination === 'stream') destination = 'file';
    },
    async idle() {
      await work;
    },
    lines(from) {
      const start = Math.max(0, from - dropped);
      return { lines: recent.slice(start), next: dropped + recent.length };
    },
  };
}

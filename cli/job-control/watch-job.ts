// Subscribes to a coordinator's job updates, over streams that can break at any time.

import { setTimeout as delay } from 'node:timers/promises';
import type { JobsClient } from '@thaw/proto/gen/thaw/v1/Jobs.ts';
import type { JobUpdate__Output } from '@thaw/proto/gen/thaw/v1/JobUpdate.ts';

/** Delay before a broken stream is reopened. */
export const reopenMilliseconds = 100;

export interface JobSubscription {
  /** Resolves with 'whole' when the coordinator ends the stream, or 'broken' when the stream fails. */
  readonly ended: Promise<'whole' | 'broken'>;
  cancel(): void;
}

/** Passes the updates of one stream to `show`. */
export function subscribeToJob(jobs: JobsClient, show: (update: JobUpdate__Output) => void): JobSubscription {
  const stream = jobs.watch({});
  stream.on('data', show);
  const ended = new Promise<'whole' | 'broken'>((resolve) => {
    stream.on('end', () => resolve('whole'));
    stream.on('error', () => resolve('broken'));
  });
  return { ended, cancel: () => stream.cancel() };
}

interface WatchOptions {
  readonly show: (update: JobUpdate__Output) => void;
  /** Whether the coordinator is gone, so that the stream is not opened again. */
  readonly isOver: () => boolean;
}

/** Reopens the stream whenever it breaks, because the coordinator may only have been too busy to respond. */
export function watchJob(jobs: JobsClient, { show, isOver }: WatchOptions): JobSubscription {
  let subscription = subscribeToJob(jobs, show);
  const untilOver = async (): Promise<'whole' | 'broken'> => {
    for (;;) {
      const streamEnd = await subscription.ended;
      if (streamEnd === 'whole' || isOver()) return streamEnd;
      await delay(reopenMilliseconds);
      subscription = subscribeToJob(jobs, show);
    }
  };
  return { ended: untilOver(), cancel: () => subscription.cancel() };
}

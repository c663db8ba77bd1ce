// Shows what a coordinator says, by streams that may break off at any moment.

import { setTimeout as delay } from 'node:timers/promises';
import type { JobsClient } from '@thaw/proto/gen/thaw/v1/Jobs.ts';
import type { JobUpdate__Output } from '@thaw/proto/gen/thaw/v1/JobUpdate.ts';

/** Pause before a stream that broke off is opened again. */
export const reopenMilliseconds = 100;

export interface Hearing {
  /** Resolves once the coordinator has ended the stream, or that broke off. */
  readonly ended: Promise<'whole' | 'broken'>;
  cancel(): void;
}

/** Shows the updates of one stream. */
export function hearJob(jobs: JobsClient, show: (update: JobUpdate__Output) => void): Hearing {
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

/** Opens the stream again when it breaks off: the coordinator may only have been too busy to answer in time. */
export function watchJob(jobs: JobsClient, { show, isOver }: WatchOptions): Hearing {
  let hearing = hearJob(jobs, show);
  const untilOver = async (): Promise<'whole' | 'broken'> => {
    for (;;) {
      const heard = await hearing.ended;
      if (heard === 'whole' || isOver()) return heard;
      await delay(reopenMilliseconds);
      hearing = hearJob(jobs, show);
    }
  };
  return { ended: untilOver(), cancel: () => hearing.cancel() };
}

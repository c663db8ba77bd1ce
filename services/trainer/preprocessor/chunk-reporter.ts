// Gives a preprocessing pod the part of a trainer's link that the extraction loop needs. It polls the coordinator, because
// the pod has no session.

import { randomBytes } from 'node:crypto';
import { EventEmitter, once } from 'node:events';
import type { Extracted } from '@thaw/proto/gen/thaw/v1/Extracted.ts';
import type { ProgressBoard } from '@thaw/training/link/progress-board.ts';
import type { PassWork } from '@thaw/training/pass/extract-chunks.ts';
import type { CoordinatorLink } from './coordinator-link.ts';

interface ReporterOptions {
  readonly link: Pick<CoordinatorLink, 'report' | 'bucket'>;
  readonly board: ProgressBoard;
  readonly cores: number;
  readonly chunkSizes: number[];
}

export type ChunkReporter = PassWork['link'] & { readonly failed: Promise<never>; leave(): Promise<void> };

const pollMilliseconds = 1000;

export function chunkReporter({ link, board, cores, chunkSizes }: ReporterOptions): ChunkReporter {
  const [incarnation, events] = [randomBytes(8).toString('hex'), new EventEmitter()];
  let latest: Extracted | null = null;
  let sent: Extracted | null = null;
  let work = { chunks: [] as number[], isUnknown: true };
  let isLeaving = false;

  const poll = async (): Promise<void> => {
    for (;;) {
      if (latest === sent && !isLeaving) {
        const signal = AbortSignal.timeout(pollMilliseconds);
        await once(events, 'change', { signal }).catch(() => undefined);
      }
      const changes = work.isUnknown ? { extracted: latest, chunkSizes } : latest !== sent && { extracted: latest };
      const state = { samples: board.get('prepared'), isWaitingForBucket: link.bucket.problem !== null, isLeaving };
      sent = latest;
      work = await link.report({ incarnation, cores, ...state, ...changes });
      if (state.isLeaving) return;
      events.emit('work');
    }
  };
  const polling = poll();
  let fail = (_error: unknown): void => undefined;
  const failed = new Promise<never>((_resolve, reject) => {
    fail = reject;
    polling.catch(reject);
  });
  return {
    board,
    failed,
    fail,
    chunks: () => ({ term: 0, revision: 0, laterChunks: 0, chunks: work.chunks }),
    nextChunks: () => once(events, 'work').then(() => undefined),
    interruptible: (awaited) => awaited,
    send({ extracted }) {
      latest = { ...extracted, features: null };
      events.emit('change');
    },
    leave() {
      isLeaving = true;
      events.emit('change');
      return polling;
    },
  };
}

// A simulated trainer's link to the coordinator: the production inbox and progress board, and blob transfers that take
// virtual time and fail as the real client's do.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { TrainerLink } from '@thaw/trainer/trainer.ts';
import { type Inbox, Superseded } from '@thaw/training/link/inbox.ts';
import { newBoardBuffer, progressBoard } from '@thaw/training/link/progress-board.ts';
import type { TrainerProcess } from './trainer-process.ts';

const attemptsMax = 5;
const retryMilliseconds = 200;

export function simulatedLink(rank: TrainerProcess, inbox: Inbox): TrainerLink {
  const { world } = rank;
  const { disk, checks, scenario } = world;
  const board = progressBoard(newBoardBuffer(), () => 1 + world.time.now);
  return {
    board,
    async nextDirective() {
      rank.directive = await inbox.nextDirective();
      if (rank.directive.halt) rank.haltedIn = rank.directive.generation?.number ?? 0;
      return rank.directive;
    },
    syncPoint: () => inbox.syncPoint(),
    chunks: inbox.chunks,
    nextChunks: inbox.nextChunks,
    check(revision) {
      if (rank.newestRevision > revision) throw new Superseded();
    },
    async interruptible(work) {
      const result = await inbox.interruptible(work);
      // The update takes time, in which a newer directive may arrive without canceling it.
      if (board.phase() === 'exchange') await rank.compute(scenario.apply);
      return result;
    },
    fail: (error) => rank.fail(error),
    send: (message) => rank.send(message),
    observe: () => undefined,
    async fetch(digest) {
      const content = await transfer(rank, `fetching ${digest}`, () => {
        checks.fetching(rank, digest);
        return disk.read(digest);
      });
      if (content === null) throw new ThawError('BlobNotFound', `${digest} is missing`);
      return content.slice();
    },
    store: async (bytes) => ({
      digest: await transfer(rank, 'storing a state', () => disk.put(bytes)),
      bytes: bytes.length,
    }),
    keep: (digest) => transfer(rank, 'keeping a state', () => disk.keep(digest)),
  };
}

/** Moves a blob from or to the coordinator, trying as often as the real client does. Throws CoordinatorLost. */
async function transfer<T>(rank: TrainerProcess, what: string, move: () => T): Promise<T> {
  const { coordinator, scenario } = rank.world;
  for (let attempt = 1; ; attempt++) {
    await rank.work(scenario.transfer);
    while (coordinator.isStopped) await rank.sleep(retryMilliseconds);
    if (coordinator.isUp && !rank.isCutOff('session')) return move();
    if (attempt >= attemptsMax) throw new ThawError('CoordinatorLost', `${what}: no connection`);
    await rank.sleep(retryMilliseconds);
  }
}

// A simulated trainer's link to the coordinator: the production inbox and progress board, and blob transfers that take
// virtual time and fail as the real client's do.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { type Inbox, Superseded } from '@thaw/trainer/comms/inbox.ts';
import { newBoardBuffer, progressBoard } from '@thaw/trainer/comms/progress-board.ts';
import type { TrainerLink } from '@thaw/trainer/train/trainer.ts';
import type { TrainerProcess } from './trainer-process.ts';

const attemptsMax = 5;
const retryMilliseconds = 200;

export function simulatedLink(self: TrainerProcess, inbox: Inbox): TrainerLink {
  const { world } = self;
  const { disk, checks, scenario } = world;
  const board = progressBoard(newBoardBuffer());
  return {
    board,
    async nextDirective() {
      self.directive = await inbox.nextDirective();
      if (self.directive.halt) self.haltedIn = self.directive.generation?.number ?? 0;
      return self.directive;
    },
    plan: () => inbox.plan(),
    check(revision) {
      if (self.newestRevision > revision) throw new Superseded();
    },
    async interruptible(work) {
      const result = await inbox.interruptible(work);
      // The update takes time, in which a newer directive may arrive without canceling it.
      if (board.phase() === 'exchange') await self.work(scenario.apply);
      return result;
    },
    fail: (error) => self.fail(error),
    send: (message) => self.send(message),
    observe: () => undefined,
    async fetch(digest) {
      const content = await transfer(self, `fetching ${digest}`, () => {
        checks.fetching(self, digest);
        return disk.read(digest);
      });
      if (content === null) throw new ThawError('BlobNotFound', `${digest} is missing`);
      return content.slice();
    },
    store: async (bytes) => ({
      digest: await transfer(self, 'storing a state', () => disk.put(bytes)),
      bytes: bytes.length,
    }),
    keep: (digest) => transfer(self, 'keeping a state', () => disk.keep(digest)),
  };
}

/** Moves a blob from or to the coordinator, trying as often as the real client does. Throws CoordinatorLost. */
async function transfer<T>(self: TrainerProcess, what: string, move: () => T): Promise<T> {
  const { coordinator, scenario } = self.world;
  for (let attempt = 1; ; attempt++) {
    await self.work(scenario.transfer);
    while (coordinator.isStopped) await self.sleep(retryMilliseconds);
    if (coordinator.isUp && !self.isCutOff('session')) return move();
    if (attempt >= attemptsMax) throw new ThawError('CoordinatorLost', `${what}: no connection`);
    await self.sleep(retryMilliseconds);
  }
}

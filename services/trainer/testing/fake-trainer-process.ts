// A fake trainer process at step 7, with mock timers and a link that records its calls.

import type { TestContext } from 'node:test';
import { fakeProcess } from '@thaw/common/testing/fake-process.ts';
import type { CommsLink } from '@thaw/training/link/comms-link.ts';
import { newBoardBuffer, progressBoard } from '@thaw/training/link/progress-board.ts';

/** `isHeard` supplies the response to askToLeave(). */
export function fakeTrainerProcess(context: TestContext, isHeard = async (): Promise<boolean> => true) {
  context.mock.timers.reset();
  context.mock.timers.enable({ apis: ['setTimeout'] });
  const fake = fakeProcess();
  const board = progressBoard(newBoardBuffer());
  board.set({ step: 7 });
  const link: Partial<CommsLink> = {
    board,
    send: (message) => fake.note('send', message),
    requestLeave(reason) {
      fake.note('ask', reason);
      return isHeard();
    },
    // Recorded asynchronously, to expose an exit that does not await it.
    close: () => Promise.resolve().then(() => fake.note('closed')),
  };
  /** Advances the clock and returns the recorded events. */
  const within = (milliseconds: number) => {
    context.mock.timers.tick(milliseconds);
    return fake.happened();
  };
  return { ...fake, link: link as CommsLink, within };
}

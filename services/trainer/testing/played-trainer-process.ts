// A fake trainer process at step 7, with mock timers and a link that records its calls.

import type { TestContext } from 'node:test';
import { playedProcess } from '@thaw/common/testing/played-process.ts';
import type { CommsLink } from '../comms/comms-link.ts';
import { newBoardBuffer, progressBoard } from '../comms/progress-board.ts';

/** `isHeard` supplies the response to askToLeave(). */
export function playedTrainerProcess(context: TestContext, isHeard = async (): Promise<boolean> => true) {
  context.mock.timers.reset();
  context.mock.timers.enable({ apis: ['setTimeout'] });
  const played = playedProcess();
  const board = progressBoard(newBoardBuffer());
  board.set({ step: 7 });
  const link: Partial<CommsLink> = {
    board,
    send: (message) => played.note('send', message),
    askToLeave(reason) {
      played.note('ask', reason);
      return isHeard();
    },
    // Recorded asynchronously, to expose an exit that does not await it.
    close: () => Promise.resolve().then(() => played.note('closed')),
  };
  /** Advances the clock and returns the recorded events. */
  const within = (milliseconds: number) => {
    context.mock.timers.tick(milliseconds);
    return played.happened();
  };
  return { ...played, link: link as CommsLink, within };
}

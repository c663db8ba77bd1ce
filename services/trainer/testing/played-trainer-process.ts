// A trainer's process at step 7, on the test's clock, with a link that notes what it is asked to do.

import type { TestContext } from 'node:test';
import { playedProcess } from '@thaw/common/testing/played-process.ts';
import type { CommsLink } from '../comms/comms-link.ts';
import { newBoardBuffer, progressBoard } from '../comms/progress-board.ts';

/** `isHeard`: answers the request to leave. */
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
    // It is noted late, so that an exit that does not wait for it shows.
    close: () => Promise.resolve().then(() => played.note('closed')),
  };
  /** What happens in so many milliseconds. */
  const within = (milliseconds: number) => {
    context.mock.timers.tick(milliseconds);
    return played.happened();
  };
  return { ...played, link: link as CommsLink, within };
}

import assert from 'node:assert/strict';
import { it } from 'node:test';
import { hangTimeout } from '@thaw/common/failures/time-limits.ts';
import { newBoardBuffer, progressBoard } from '@thaw/training/link/progress-board.ts';
import { exitWatch } from './exit-watch.ts';

const { aloneSeconds, compilingSeconds } = hangTimeout;

function aWatch() {
  const board = progressBoard(newBoardBuffer());
  let code: string | undefined;
  const watch = exitWatch(board, (error) => {
    code = error.code;
  });
  const after = (seconds: number) => {
    for (let i = 0; i < seconds; i++) watch.beat();
    return code;
  };
  return { board, start: watch.start, after };
}

it("a trainer's hung GPU is left to the coordinator until the trainer has to exit", () => {
  const { board, start, after } = aWatch();
  board.beginDeviceCall();
  assert.equal(after(2 * aloneSeconds), undefined);
  start();
  assert.deepEqual([after(aloneSeconds), after(1)], [undefined, 'TrainerHung']);
});

it('an exiting trainer is not hung while it makes no GPU call, or while its calls return', () => {
  const { board, start, after } = aWatch();
  start();
  after(2 * aloneSeconds);
  for (let call = 0; call < 3; call++) {
    board.beginDeviceCall();
    assert.equal(after(aloneSeconds), undefined);
    board.endDeviceCall();
  }
});

it("an exiting trainer's compilation has a longer limit, and does not count toward the rest of its call", () => {
  const { board, start, after } = aWatch();
  start();
  board.beginDeviceCall();
  board.setCompiling(true);
  after(compilingSeconds);
  board.setCompiling(false);
  assert.deepEqual([after(aloneSeconds), after(1)], [undefined, 'TrainerHung']);
});

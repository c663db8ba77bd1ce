import assert from 'node:assert/strict';
import { it } from 'node:test';
import { assertNear } from '@thaw/common/testing/assert-near.ts';
import { type BoardField, newBoardBuffer, phases, progressBoard } from './progress-board.ts';

it('all time since the first phase is in one of them, also for another thread that reads', (context) => {
  const buffer = newBoardBuffer();
  const [writer, reader] = [progressBoard(buffer), progressBoard(buffer)];
  assert.deepEqual(
    phases.map(reader.seconds),
    phases.map(() => 0),
  );
  let now = 0;
  context.mock.method(performance, 'now', () => now);
  writer.enter('features');
  now += 60;
  writer.enter('compute');
  now += 30;
  assert.deepEqual([reader.seconds('features'), reader.seconds('compute')], [0.06, 0.03]);
  assert.equal(reader.seconds('loading'), 0);
});

it('counts what a phase has done, and over all phases only what was prepared', () => {
  const board = progressBoard(newBoardBuffer());
  const told = (...fields: readonly BoardField[]) => fields.map((field) => board.get(field));
  board.enter('features', 100);
  board.tick(30);
  board.tick();
  board.waited(2);
  assert.deepEqual(told('done', 'total', 'ticks', 'waitedSeconds', 'prepared'), [31, 100, 2, 2, 31]);
  board.enter('compute');
  board.tick(5);
  board.waited(1);
  assert.deepEqual(told('done', 'total', 'ticks', 'waitedSeconds'), [5, 0, 3, 1]);
  assert.deepEqual([told('prepared', 'featureWaitSeconds'), board.phase()], [[31, 2], 'compute']);
});

it('reports the seconds in the current phase, and the total per phase', (context) => {
  let now = 0;
  context.mock.method(performance, 'now', () => now);
  const board = progressBoard(newBoardBuffer());
  for (const phase of ['compute', 'exchange', 'compute'] as const) {
    board.enter(phase);
    now += 1500;
  }
  assertNear([board.phaseSeconds(), board.seconds('compute'), board.seconds('exchange')], [1.5, 3, 1.5]);
});

import assert from 'node:assert/strict';
import { it, type TestContext } from 'node:test';
import { assertNear } from '@thaw/common/testing/assert-near.ts';
import {
  type BoardField,
  newBoardBuffer,
  type Phase,
  type ProgressBoard,
  phases,
  progressBoard,
} from './progress-board.ts';

it('the time spent in each phase is visible to other readers of the shared progress buffer', (context) => {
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

it("a trainer's progress counter restarts from zero in each phase", () => {
  const board = progressBoard(newBoardBuffer());
  const told = (...fields: readonly BoardField[]) => fields.map((field) => board.get(field));
  board.enter('features', 100);
  board.tick(30);
  board.tick();
  assert.deepEqual(told('done', 'total', 'ticks', 'prepared'), [31, 100, 2, 31]);
  board.enter('compute');
  board.tick(5);
  assert.deepEqual(told('done', 'total', 'ticks'), [5, 0, 3]);
  assert.deepEqual([told('prepared'), board.phase()], [[31], 'compute']);
});

it('the progress tracker reports the time in the current phase and the total per phase', (context) => {
  let now = 0;
  context.mock.method(performance, 'now', () => now);
  const board = progressBoard(newBoardBuffer());
  for (const phase of ['compute', 'exchange', 'compute'] as const) {
    board.enter(phase);
    now += 1500;
  }
  assertNear([board.phaseSeconds(), board.seconds('compute'), board.seconds('exchange')], [1.5, 3, 1.5]);
});

/** Runs each action for a second, and returns the activities on which another thread sees time spent. */
function secondsAfter(context: TestContext, actions: readonly ((board: ProgressBoard) => void)[]) {
  let now = 0;
  const clock = context.mock.method(performance, 'now', () => now);
  const buffer = newBoardBuffer();
  const writer = progressBoard(buffer);
  for (const act of actions) {
    act(writer);
    now += 1000;
  }
  const entries = Object.entries(progressBoard(buffer).activitySeconds());
  // A second mock in the same test would otherwise restore this one.
  clock.mock.restore();
  return Object.fromEntries(
    entries.flatMap(([activity, seconds]) => (seconds ? [[activity, Math.round(seconds)]] : [])),
  );
}

const enter = (phase: Phase) => (board: ProgressBoard) => board.enter(phase);

it("the time breakdown adds up a trainer's time by activity, such as startup, steps and evaluation", (context) => {
  assert.deepEqual(secondsAfter(context, []), {});
  const order = ['loading', 'features', 'compute', 'exchange', 'apply', 'evaluate', 'idle'] as const;
  const expected = { startup: 1, features: 1, steps: 2, exchange: 1, evaluation: 2 };
  assert.deepEqual(secondsAfter(context, order.map(enter)), expected);
});

it('the time breakdown counts checkpointing during a training step as checkpoint time', (context) => {
  const actions = [enter('apply'), (board: ProgressBoard) => board.spendOn('checkpoints'), enter('compute')];
  assert.deepEqual(secondsAfter(context, actions), { steps: 2, checkpoints: 1 });
});

it('compilation time counts as start-up time, not toward the activity it interrupts', (context) => {
  const compiling = [true, false].map((isCompiling) => (board: ProgressBoard) => board.setCompiling(isCompiling));
  assert.deepEqual(secondsAfter(context, [enter('evaluate'), ...compiling]), { startup: 1, evaluation: 2 });
});

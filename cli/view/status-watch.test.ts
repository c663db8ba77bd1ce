import assert from 'node:assert/strict';
import { test } from 'node:test';
import { span } from '@thaw/terminal/styled-line.ts';
import { createStatusWatch } from './status-watch.ts';
import { fakeTerminal } from './testing/fake-terminal.ts';

test("watching a run's status through a pipe prints a line per epoch, not per training step", () => {
  const { stream, writes } = fakeTerminal({ columns: 80, rows: 24, isTTY: false });
  const watch = createStatusWatch(stream, {});
  const say = (line: string | null, facts: object) => watch.update({ line, lines: [], facts } as never);
  const progress = { stage: 0, stageName: 'head', epochInStage: 0, step: 1 };
  say('first', { state: 'Training', progress });
  say('same epoch', { state: 'Training', progress: { ...progress, step: 2 } });
  say('next epoch', { state: 'Training', progress: { ...progress, epochInStage: 1 } });
  say('trainer gone', { state: 'Training', trainersReady: 0, progress: { ...progress, epochInStage: 1 } });
  say(null, { state: 'Succeeded' });
  watch.end();
  assert.deepEqual(writes, ['first\n', 'next epoch\n', 'trainer gone\n']);
});

test('on a terminal, the status watch replaces the previous status with the latest', () => {
  const { stream, screen } = fakeTerminal({ columns: 41, rows: 24 });
  const watch = createStatusWatch(stream, { TERM: 'xterm' });
  const lines = (text: string) => [[span('digits', 'bold')], [span('trainers'.padEnd(12)), span(text)]];
  const shown = () => screen.lines().filter((text) => text !== '');
  watch.update({ line: 'x', lines: lines('1 of 2 ready'), facts: {} } as never);
  watch.update({ line: 'x', lines: lines('no machine has as much memory as a trainer takes'), facts: {} } as never);
  assert.deepEqual(shown(), ['digits', 'trainers    no machine has as much', '            memory as a trainer takes']);
  watch.end();
  assert.deepEqual(shown(), []);
});

test("watching a run's status through a pipe prints a line when the state, stage or trainer count changes", () => {
  const { stream, writes } = fakeTerminal({ columns: 80, rows: 24, isTTY: false });
  const watch = createStatusWatch(stream, {});
  const turns = [{ state: 'Pending' }, { code: 'Unschedulable' }, { tried: '1/3' }, { trainersWanted: 2 }];
  for (const facts of [...turns, { progress: { stage: 1 } }, { progress: { stageName: 'head' } }]) {
    for (const one of [{}, facts]) watch.update({ line: 'turn', lines: [], facts: one } as never);
  }
  assert.equal(writes.length, 12);
});

for (const [what, columns, text, expected] of [
  ['keeps a value that fits exactly on one line', 25, 'one two four', ['trainers    one two four']],
  [
    'wraps a long value in the column next to the labels',
    25,
    'one two four five six seven',
    ['trainers    one two four', '            five six', '            seven'],
  ],
  ['truncates a value if its column is too narrow for wrapping', 24, 'one two four', ['trainers    one two fo…']],
] as const) {
  test(`on a terminal, the live status display ${what}`, () => {
    const { stream, screen } = fakeTerminal({ columns, rows: 24 });
    const watch = createStatusWatch(stream, {});
    watch.update({ line: 'x', lines: [[span('trainers'.padEnd(12)), span(text)], [span('end')]], facts: {} } as never);
    const shown = screen.lines();
    watch.end();
    assert.deepEqual(shown, [...expected, 'end']);
  });
}

test('after the status watch ends, it prints no more updates and leaves no signal listener', () => {
  const { stream, writes } = fakeTerminal({ columns: 80, rows: 24 });
  const guards = process.listenerCount('SIGTSTP');
  const watch = createStatusWatch(stream, {});
  watch.end();
  watch.update({ line: 'x', lines: [[span('late')]], facts: {} } as never);
  assert.deepEqual([writes, process.listenerCount('SIGTSTP')], [[], guards]);
});

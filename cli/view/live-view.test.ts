import assert from 'node:assert/strict';
import { it } from 'node:test';
import { goldenFile } from '../../test/support/golden.ts';
import type { RunEnding } from './ending.ts';
import { createLiveView } from './live-view.ts';
import { createRunView } from './open-run-view.ts';
import { type FakeTerminal, fakeTerminal } from './testing/fake-terminal.ts';
import { simulateRun } from './testing/simulated-run.ts';

const golden = goldenFile(import.meta.url);

const run = simulateRun();
const cancelled: RunEnding = { kind: 'cancelled', kept: 'nothing was kept' };

function aView(terminal: FakeTerminal = fakeTerminal({ columns: 80, rows: 24 })) {
  let now = 0;
  let frame = (): void => undefined;
  const view = createLiveView({
    stdout: terminal.stream,
    stderr: terminal.stream,
    clock: { monotonic: () => now, wall: () => run.began + now },
    frames: (draw) => {
      frame = draw;
      return () => {
        frame = () => undefined;
      };
    },
  });
  const play = (from: number, to: number): void => {
    for (const { at, update } of run.updates.slice(from, to)) {
      now = at;
      view.update(update);
    }
  };
  return { view, terminal, frame: () => frame(), play };
}

it('the live view buffers updates until the next screen refresh', () => {
  const { view, terminal, frame, play } = aView();
  play(0, 40);
  view.warn('the first\nand the second line');
  assert.equal(terminal.writes.length, 0);
  frame();
  assert.equal(terminal.writes.length, 1);
  const lines = terminal.screen.lines();
  assert.equal(lines[0], '   0:03  job digits: 3 stages, 2 trainers, 8 shards');
  assert.deepEqual(lines.slice(-8, -5), ['warning: the first', 'and the second line', '']);
  assert.match(lines.at(-5) ?? '', /^stage 1 of 3 "head"/);
  view.end(cancelled);
});

it('the live view removes the progress panel and restores the cursor when the run ends', () => {
  const { view, terminal, frame, play } = aView();
  for (let i = 0; i < run.updates.length; i += 7) {
    play(i, i + 7);
    frame();
  }
  assert.equal(terminal.screen.cursorVisible, false);
  view.end(cancelled);
  frame();
  view.end(cancelled);
  const lines = terminal.screen.lines();
  assert.deepEqual(lines.slice(-2), ['cancelled', 'nothing was kept']);
  assert.equal(lines.filter((text) => text === 'cancelled').length, 1);
  assert.ok(lines.every((text) => !text.includes('elapsed') && !text.includes('━')));
  assert.equal(lines.filter((text) => /^ +\d+:\d\d {2}epoch/.test(text)).length, 8);
  assert.deepEqual([terminal.screen.cursorVisible, terminal.screen.cursor.column], [true, 0]);
});

it('after a stop request, the live view shows a stop notice instead of steps and remaining time', () => {
  const { view, terminal, frame, play } = aView();
  play(0, 40);
  frame();
  assert.match(terminal.screen.lines().join('\n'), /step .* left/s);
  view.stopping('stopping: storing what was trained');
  play(40, 60);
  frame();
  const block = terminal.screen.lines().slice(-3);
  assert.deepEqual(block.slice(0, 2), ['', 'stopping: storing what was trained']);
  assert.match(block[2] ?? '', /^elapsed \d+:\d\d$/);
  view.end(cancelled);
});

it('the live view flushes pending warnings if the run ends before the next redraw', () => {
  const { view, terminal } = aView();
  view.warn('last words');
  view.end(cancelled);
  assert.deepEqual(terminal.screen.lines(), ['warning: last words', 'cancelled', 'nothing was kept']);
});

it('the live view still prints warnings after the run has ended', () => {
  const { view, terminal } = aView();
  view.end(cancelled);
  view.warn('late');
  assert.equal(terminal.screen.lines().at(-1), 'warning: late');
});

it('the live view redraws when the terminal becomes narrower', () => {
  const { view, terminal, frame, play } = aView();
  play(0, 40);
  frame();
  terminal.resize(40);
  const block = terminal.screen.lines().slice(-6);
  assert.equal(block[0], '');
  assert.match(block[1] ?? '', /^1\/3 head {2}epoch 1\/5/);
  assert.ok(
    block.every((text) => text.length < 40),
    block.join('\n'),
  );
  view.end(cancelled);
});

it('the live view prints all of 5000 warnings in at most five terminal writes', () => {
  const { view, terminal, frame } = aView(fakeTerminal({ columns: 80, rows: 5 }));
  const count = 5000;
  for (let i = 0; i < count; i++) view.warn(`number ${i}`);
  frame();
  assert.ok(terminal.writes.length <= 5, `${terminal.writes.length} writes`);
  assert.equal(terminal.screen.lines().filter((text) => text.startsWith('warning: number')).length, count);
  view.end(cancelled);
});

for (const colours of [true, false]) {
  it(`the live view renders ${colours ? 'with' : 'without'} colors on a terminal ${colours ? 'with' : 'without'} color support`, () => {
    const { view, terminal, frame, play } = aView(fakeTerminal({ columns: 80, rows: 24, colours }));
    play(0, 40);
    frame();
    assert.equal(terminal.screen.colours > 0, colours);
    view.end(cancelled);
  });
}

it('the live view removes its process and terminal listeners when it ends', () => {
  const terminal = fakeTerminal({ columns: 80, rows: 24 });
  const counts = (): number[] => [
    ...['exit', 'SIGTSTP', 'SIGCONT'].map((name) => process.listenerCount(name)),
    terminal.stream.listenerCount('resize'),
  ];
  const before = counts();
  const { view } = aView(terminal);
  assert.deepEqual(
    counts(),
    before.map((count) => count + 1),
  );
  view.end(cancelled);
  assert.deepEqual(counts(), before);
});

it('the live view shows the dashboard URL and a status message while a run is starting', (context) => {
  context.mock.timers.enable({ apis: ['setInterval'] });
  const { stream, screen, writes } = fakeTerminal({ columns: 80, rows: 24 });
  const clock = { monotonic: () => 0, wall: () => run.began };
  const view = createRunView({ mode: 'live', stdout: stream, stderr: stream, clock });
  view.page({ url: 'http://127.0.0.1:7003/' });
  view.starting('starting 2 trainers');
  context.mock.timers.tick(99);
  const early = writes.length;
  context.mock.timers.tick(1);
  const shown = screen.lines().join('\n');
  view.end(cancelled);
  context.mock.timers.tick(100);
  assert.equal(early, 0);
  assert.match(shown, /^live page: http:\/\/127\.0\.0\.1:7003\/\n.*starting 2 trainers/s);
  assert.equal(screen.lines().at(-1), 'nothing was kept');
});

it('a terminal of unknown width is assumed to have 80 columns', () => {
  const { view, terminal } = aView();
  terminal.resize(0);
  view.warn(`${'a'.repeat(70)} b`);
  view.end(cancelled);
  assert.deepEqual(terminal.screen.lines().slice(0, 2), [`warning: ${'a'.repeat(70)}`, 'b']);
});

it('the live view leaves minor events, such as a trainer joining, out of the event history', () => {
  const { stream, screen } = fakeTerminal({ columns: 81, rows: 24 });
  let monotonic = 5000;
  const clock = { monotonic: () => monotonic, wall: () => run.began };
  const view = createLiveView({ stdout: stream, stderr: stream, clock, frames: () => () => undefined });
  view.update({ status: null, events: run.updates.flatMap(({ update }) => update.events) });
  monotonic += 600_000;
  view.end({ kind: 'succeeded', out: 'out', report: run.report, predictCommand: '' });
  const shown = screen.lines().join('\n');
  assert.match(shown, /^succeeded digits in 10:00$/m);
  golden('history without minor events', shown.split('succeeded digits')[0] ?? '');
});

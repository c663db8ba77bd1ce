import assert from 'node:assert/strict';
import { test } from 'node:test';
import { capturedWorld } from '../testing/captured-world.ts';
import { logPrinter } from './print-logs.ts';

const at = Date.UTC(2026, 0, 5, 23, 59, 59, 7);
const lines = [
  { at, process: 'trainer-0', level: 'info', message: 'one' },
  { at: at + 993, process: 'coordinator', level: 'warn', message: 'two' },
] as const;

test('text log output shows the time on each line, and the date only when it changes', () => {
  const world = capturedWorld({ cwd: '/', cacheDirectory: '/' });
  const print = logPrinter(world, { json: false });
  print([lines[0] as never]);
  print([lines[0], lines[1]] as never);
  assert.deepEqual(world.stdoutText().split('\n'), [
    '2026-01-05 UTC',
    '23:59:59.007 trainer-0       info   one',
    '23:59:59.007 trainer-0       info   one',
    '2026-01-06 UTC',
    '00:00:00.000 coordinator     warn   two',
    '',
  ]);
});

test('JSON log output has one object per line', () => {
  const world = capturedWorld({ cwd: '/', cacheDirectory: '/' });
  logPrinter(world, { json: true })(lines as never);
  assert.deepEqual(JSON.parse(world.stdoutText().split('\n')[0] ?? ''), {
    time: '2026-01-05T23:59:59.007Z',
    process: 'trainer-0',
    level: 'info',
    message: 'one',
  });
});

test('log output in a terminal shows warnings in yellow and errors in red', () => {
  const world = capturedWorld({ cwd: '/', cacheDirectory: '/' });
  Object.assign(world.stdout, { isTTY: true, hasColors: () => true });
  const levels = ['info', 'warn', 'error', 'fatal'] as const;
  logPrinter(world, { json: false })(levels.map((level) => ({ ...lines[0], level, message: level })));
  for (const end of [' info', '\x1b[33m warn\x1b[0m', '\x1b[31m error\x1b[0m', '\x1b[31m fatal\x1b[0m']) {
    assert.ok(world.stdoutText().includes(`${end}\n`), JSON.stringify(end));
  }
});

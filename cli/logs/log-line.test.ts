import assert from 'node:assert/strict';
import { afterEach, describe, it } from 'node:test';
import { type LogLine, readLogLine } from './log-line.ts';

const at = Date.UTC(2026, 0, 5, 12, 0, 1, 234);
const local = new Date(2026, 0, 5, 12, 0, 1, 234).getTime();
const own = { level: 30, time: '2026-01-05T12:00:01.234Z', name: 'trainer-0/comms', pid: 7, msg: 'ready' };

const cases: readonly { readonly text: string; readonly line: Omit<LogLine, 'process'> & { process?: string } }[] = [
  {
    text: JSON.stringify(own),
    line: { at, process: 'trainer-0/comms', level: 'info', message: 'ready' },
  },
  { text: JSON.stringify({ ...own, level: 50, name: undefined }), line: { at, level: 'error', message: 'ready' } },
  {
    text: JSON.stringify({ ...own, level: 40, msg: undefined, name: 'x' }),
    line: { at, process: 'x', level: 'warn', message: '' },
  },
  {
    text: '[81] 2026/01/05 12:00:01.234567 [INF] Server is ready',
    line: { at: local, level: 'info', message: 'Server is ready' },
  },
  {
    text: '[81] 2026/01/05 12:00:01.234567 [ERR] disk full',
    line: { at: local, level: 'error', message: 'disk full' },
  },
  { text: 'Segmentation fault', line: { at: null, level: 'stderr', message: 'Segmentation fault' } },
  { text: '{"level":30,"ti', line: { at: null, level: 'stderr', message: '{"level":30,"ti' } },
  { text: '{"a":1}', line: { at: null, level: 'stderr', message: '{"a":1}' } },
];

for (const { text, line } of cases) {
  it(`the log parser reads the line ${text}`, () =>
    assert.deepEqual(readLogLine(text, 'trainer-0'), { process: 'trainer-0', ...line }));
}

describe('the local timestamp of a nats-server log line', () => {
  const { TZ } = process.env;
  afterEach(() => {
    if (TZ === undefined) delete process.env.TZ;
    else process.env.TZ = TZ;
  });

  for (const [zone, written, at] of [
    ['UTC', '2026/01/05 12:00:01.234567', '2026-01-05T12:00:01.234Z'],
    ['Asia/Kolkata', '2026/01/05 12:00:01.234567', '2026-01-05T06:30:01.234Z'],
    ['America/New_York', '2026/01/05 22:00:01.234567', '2026-01-06T03:00:01.234Z'],
    ['America/New_York', '2026/07/05 22:00:01.234567', '2026-07-06T02:00:01.234Z'],
  ] as const) {
    it(`is converted to UTC from ${written} in ${zone}`, () => {
      process.env.TZ = zone;
      const line = readLogLine(`[81] ${written} [INF] Server is ready`, 'broker');
      assert.equal(new Date(line.at ?? Number.NaN).toISOString(), at);
    });
  }
});

it('the log parser converts pino and nats-server log levels to names such as "warn"', () => {
  const levels = { TRC: 'trace', DBG: 'debug', INF: 'info', WRN: 'warn', ERR: 'error', FTL: 'fatal' };
  for (const [i, [letters, level]] of Object.entries(levels).entries()) {
    assert.equal(readLogLine(JSON.stringify({ ...own, level: 10 * (i + 1) }), '').level, level);
    assert.equal(readLogLine(`[81] 2026/01/05 12:00:01.234567 [${letters}] x`, '').level, level);
  }
});

it('the log parser treats a JSON line without a valid time or level as raw stderr text', () => {
  for (const changes of [{ time: 'noon' }, { time: 2026 }, { level: 'info' }]) {
    const message = JSON.stringify({ ...own, ...changes });
    assert.deepEqual(readLogLine(message, 'a'), { at: null, process: 'a', level: 'stderr', message });
  }
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { areRangesInFiles, parseTimeRange } from './time-ranges.ts';

test('a time range must start before it ends, and may have an open end', () => {
  assert.deepEqual([parseTimeRange('0', '1'), parseTimeRange('3', '')], [{ start: 0, end: 1 }, { start: 3 }]);
  for (const [start, end] of [
    ['1', '1'],
    ['2', '1'],
    ['-1', '1'],
    ['', '1'],
    ['0', '4000000'],
    ['x', ''],
  ] as const) {
    assert.equal(parseTimeRange(start, end), null, `${start} to ${end}`);
  }
});

test('a video that is much shorter than its listed end time is treated as an already trimmed clip', async () => {
  const columns = { path: 0, timeRange: { start: 1, end: 2, isCertain: false } } as never;
  const timeRanges = (seconds: number | null, ...rows: readonly (readonly string[])[]) =>
    areRangesInFiles(
      rows.map((values, i) => ({ values, line: i + 2 })),
      columns,
      async () => seconds,
    );
  assert.equal(await timeRanges(15.1, ['a', '10', '20']), true);
  assert.equal(await timeRanges(15, ['a', '10', '20']), false);
  assert.equal(await timeRanges(null, ['a', '10', '20']), null);
  assert.equal(await timeRanges(1, ['a', '10', '20'], ['a', '20', '30']), true);
});

test('at most eight video files are probed to decide whether a table lists already trimmed clips', async () => {
  const rows = Array.from({ length: 20 }, (_, line) => ({ values: ['2', '1', String(line)], line }));
  const asked: string[] = [];
  const columns = { path: 2, timeRange: { start: 0, end: 1, isCertain: false } } as never;
  assert.equal(await areRangesInFiles(rows, columns, async ({ values }) => asked.push(String(values[2]))), null);
  assert.equal(asked.join(), '0,2,5,7,10,12,15,17');
});

test("one unusual table row does not change whether a dataset's videos are treated as already trimmed", async () => {
  const columns = { path: 0, timeRange: { start: 1, end: 2, isCertain: false } } as never;
  const rows = Array.from({ length: 20 }, (_, line) => ({ values: [`${line}.mp4`, '30', '40'], line }));
  const repeated = [...rows, { values: ['3.mp4', '50', '60'], line: 20 }];
  assert.equal(await areRangesInFiles(repeated, columns, async () => 10), false);
  assert.equal(await areRangesInFiles(rows, columns, async ({ line }) => (line === 0 ? 10 : 60)), true);
});

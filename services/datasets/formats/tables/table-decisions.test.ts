import assert from 'node:assert/strict';
import path from 'node:path';
import { test } from 'node:test';
import { temporaryFolder, writeFiles } from '../../../../test/support/fixtures/temporary-folder.ts';
import { assertMessages } from '../../testing/assert-messages.ts';
import { linesOf } from '../records/text-lines.ts';
import { FilesOnDisk } from '../shared/files-on-disk.ts';
import { columnKey, timeKey } from './column-names.ts';
import { misplacedWarnings, missingWarnings, requireFewMissing } from './missing.ts';
import { mayBeMissingValue, whyNoValue } from './missing-values.ts';
import { findOutliers } from './numbers/number-labels.ts';
import { parseNumber } from './numbers/parse-number.ts';
import { areRangesInFiles, parseTimeRange, secondsFrom } from './time-ranges.ts';

test('column names ignore case, spaces, punctuation and time units', () => {
  assert.deepEqual(['File Name', 'file_name', 'FILE-NAME'].map(columnKey), ['filename', 'filename', 'filename']);
  assert.deepEqual(['start (s)', 'start_seconds', 'End in sec', 'start'].map(timeKey), [
    'start',
    'start',
    'end',
    'start',
  ]);
});

test('a file is found case-insensitively, unless that is ambiguous', async (context) => {
  const folder = await temporaryFolder(context);
  await writeFiles(folder, { 'Set/A.png': '', 'Set/b.png': '', 'Set/B.png': '' });
  const disk = new FilesOnDisk();
  const find = (name: string) => disk.find(path.join(folder, name));
  const at = (name: string) => path.join(folder, name);
  assert.deepEqual([find('Set/A.png'), find('set/a.PNG')], [at('Set/A.png'), at('Set/A.png')]);
  assert.deepEqual([find('Set/B.png'), find('Set/b.png'), find('Set/b.PNG')], [at('Set/B.png'), at('Set/b.png'), null]);
  assert.deepEqual([find('Set/c.png'), find('other/a.png')], [null, null]);
  await writeFiles(folder, { 'Set/d.JPG': '' });
  assert.equal(new FilesOnDisk(new Set(['.jpg'])).find(at('Set/D')), at('Set/d.JPG'));
});

test('spreadsheet errors are invalid, and ambiguous missing-value words are allowed', () => {
  for (const text of ['#REF!', '#NAME?', '#¡VALOR!', '#N/A', '#NV', 'Err:502', '###']) {
    assert.equal(whyNoValue(text), 'a spreadsheet error', text);
  }
  assert.equal(whyNoValue('<NA>'), 'a missing-value marker');
  for (const text of ['nan', 'None', 'NULL', 'N/A'])
    assert.deepEqual([whyNoValue(text), mayBeMissingValue(text)], [null, true]);
  for (const text of ['#1', '##', 'cat', 'none', 'Err:5', '']) assert.equal(mayBeMissingValue(text), false, text);
  for (const text of '#NA #YOK #HIÁNYZIK #PUUTTUU #PUUDUB #NENÍ_K_DISPOZICI'.split(' '))
    assert.ok(whyNoValue(text), text);
  for (const text of 'NAN -nan Null (null) nil undefined n/a N.A. n.a.'.split(' '))
    assert.ok(mayBeMissingValue(text), text);
});

test('missing samples are skipped up to the allowed fraction', () => {
  const missing = ['a', 'b', 'c', 'd'];
  const few = { length: 96, missing, lacking: [] };
  requireFewMissing(few, { missingMax: 0.04 });
  assertMessages(missingWarnings(few), [/^4 of 100 .*4 are missing \(a, b, c and 1 more\)/]);
  assert.throws(() => requireFewMissing({ ...few, length: 95 }, { missingMax: 0.04 }), {
    code: 'SourceNotFound',
    message: /4 of 99 .*at most 4 ?%.*`--set data\.maxBadSamples=0\.041`/,
  });
  const gap = { length: 9, missing: [], lacking: [{ id: 'a', column: 'label', line: 7 }] };
  assert.throws(() => requireFewMissing(gap, {}), {
    code: 'DataInvalid',
    message: /1 lacks a value \(a has no "label" in line 7\)/,
  });
  assert.deepEqual(missingWarnings({ length: 0, missing: [], lacking: [] }), []);
});

test('misaligned answers are skipped up to the same fraction', () => {
  const misplaced = [{ id: '7', reason: 'has "Ada" elsewhere' }];
  assert.match(
    misplacedWarnings({ length: 10, misplaced }, { missingMax: 0.1 })[0] ?? '',
    /^1 of 10 questions has an answer .*: 7 has "Ada" elsewhere$/,
  );
  assert.throws(() => misplacedWarnings({ length: 9, misplaced }, { missingMax: 0.1 }), { code: 'DataInvalid' });
});

test('times are seconds, or hours, minutes and seconds', () => {
  for (const [text, seconds] of [
    ['12.5', 12.5],
    ['0:00:12.5', 12.5],
    ['1:02:03', 3723],
    ['', Number.NaN],
    [' ', Number.NaN],
    ['1:30', Number.NaN],
    ['0:60:00', Number.NaN],
  ] as const) {
    assert.equal(secondsFrom(text), seconds, text);
  }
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

test('a file that ends before the middle of its time range was cut out of a longer one', async () => {
  const columns = { path: 0, stretch: { start: 1, end: 2, isCertain: false } } as never;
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

test('lines are counted with the blank ones, which are skipped', () => {
  assert.deepEqual(
    [...linesOf('a\n\n  \nb')],
    [
      { content: 'a', line: 1 },
      { content: 'b', line: 4 },
    ],
  );
  assert.deepEqual([...linesOf('a\n')], [{ content: 'a', line: 1 }]);
});

test('a number is read in each notation that allows it', () => {
  for (const [text, english, european, unit] of [
    ['1,234.5', 1234.5, null, ''],
    ['1.234,5', null, 1234.5, ''],
    ['1.234', 1.234, 1234, ''],
    ['1,234', 1234, 1.234, ''],
    ['0.123', 0.123, null, ''],
    ['12,5', null, 12.5, ''],
    ['1,23,456', 123_456, null, ''],
    ["1'234", 1234, 1234, ''],
    ['−3', -3, -3, ''],
    ['€ 1.50', 1.5, null, '€'],
    [' +1.234,5 zł', null, 1234.5, 'zł'],
    ['50%', 50, 50, '%'],
    ['1e3', 1000, 1000, ''],
  ] as const) {
    assert.deepEqual(parseNumber(text), { english, european, unit }, text);
  }
  for (const unit of ['kr', 'kr.', 'Kč', 'Ft', 'Fr.', 'US$']) assert.equal(parseNumber(`5 ${unit}`)?.unit, unit);
  for (const text of ['', ' ', 'many', '1,2,3', '1 2', '12 kg']) assert.equal(parseNumber(text), null, text);
});

test('an outlier is ten times as far from the median as the next value', () => {
  const near = Array.from({ length: 11 }, (_, i) => 100 + i);
  const far = (...others: readonly number[]) => findOutliers(Float64Array.from([...near, ...others]));
  // The median is 105 or 106, and the others are within 6 of it.
  assert.deepEqual([far(150), far(170)], [[], [170]]);
  assert.deepEqual(far(100_000, 200_000, 300_000), [100_000, 200_000, 300_000]);
  assert.deepEqual(far(100_000, 200_000, 300_000, 400_000), []);
  assert.deepEqual(findOutliers(Float64Array.of(1, 2, 3, 4, 5, 6, 7, 8, 1e6)), []);
});

test('outliers are found on both sides, and reported once each', () => {
  const far = (...others: readonly number[]) =>
    findOutliers(Float64Array.of(...Array.from({ length: 11 }, (_, i) => 100 + i), ...others));
  assert.deepEqual(far(-1e5, -2e5, -3e5), [-1e5, -2e5, -3e5]);
  assert.deepEqual(far(170, 170, 170, 170, 170), [170]);
  assert.deepEqual(far(156), [], 'the middle is 106, and 100 is 6 away from it');
  assert.deepEqual(far(166), [166]);
});

test('nines are a missing-value code above twice the next value, and -1 if nothing else is negative', () => {
  const far = (...others: readonly number[]) =>
    findOutliers(Float64Array.of(...Array.from({ length: 11 }, (_, i) => 400 * i), ...others));
  assert.deepEqual([far(9999), far(-1), far(9999, -99)], [[9999], [-1], [9999, -99]]);
  assert.deepEqual([far(9998), far(5000, 9999), far(4999.5, 9999), far(-2), far(-9, -1)], [[], [], [], [], []]);
});

test('eight evenly spaced files are probed for their duration, and invalid times are ignored', async () => {
  const rows = Array.from({ length: 20 }, (_, line) => ({ values: ['2', '1', String(line)], line }));
  const asked: string[] = [];
  const columns = { path: 2, stretch: { start: 0, end: 1, isCertain: false } } as never;
  assert.equal(await areRangesInFiles(rows, columns, async (file) => asked.push(file)), null);
  assert.equal(asked.join(), '0,2,5,7,10,12,15,17');
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { rangeRateAt } from '@thaw/schedule/range-test.ts';
import { displayWidth } from '@thaw/terminal/display-width.ts';
import { fc } from '../../test/support/fast-check.ts';
import { type RangeTestResult, rangeTestJson, rangeTestText } from './lr-range-text.ts';

const range = { from: 1e-7, to: 10, steps: 100 };

function found(smoothed: readonly number[], changes: Partial<RangeTestResult> = {}): RangeTestResult {
  return {
    name: 'tiny',
    stage: 'head',
    optimizer: 'adam',
    engine: 'cpu',
    batch: 32,
    learningRate: 0.02,
    range,
    points: smoothed.map((loss, step) => ({ learningRate: rangeRateAt(range, step), loss, smoothedLoss: loss })),
    ended: 'range',
    suggestion: null,
    ...changes,
  };
}

test('the LR range chart fits 80 columns and 12 rows for any losses', () => {
  const losses = fc.array(fc.double({ min: 0, max: 1e12, noNaN: true }), { minLength: 1, maxLength: 100 });
  fc.assert(
    fc.property(losses, (smoothed) => {
      const lines = rangeTestText(found(smoothed)).split('\n');
      for (const line of lines) assert.ok(displayWidth(line) <= 80, line);
      const cells = lines.filter((line) => /^.{7} \|/.test(line));
      assert.equal(cells.length, 12);
      const stars = cells.join('').replace(/[^*]/g, '').length;
      assert.ok(stars >= 1 && stars <= smoothed.length, `${stars} stars`);
    }),
  );
});

test('the LR range chart plots a falling loss from top left to bottom right', () => {
  const rate = rangeRateAt(range, 50);
  const text = rangeTestText(
    found(
      Array.from({ length: 100 }, (_, step) => 5 - step / 25),
      { suggestion: rate },
    ),
  );
  const lines = text.split('\n');
  const cells = lines.filter((line) => /^.{7} \|/.test(line)).map((line) => line.slice(9));
  assert.ok(cells[0]?.startsWith('*'), cells[0]);
  assert.ok(cells.at(-1)?.endsWith('*') && cells.at(-1)?.length === 71, cells.at(-1));
  assert.equal(lines.find((line) => line.includes('+-'))?.indexOf('^'), 9 + 35);
  assert.match(text, /^ 5\.0000 \|\*/m);
  assert.match(text, /Suggestion: learningRate 0.0011, .* 0\.02\./);
});

test('the summary of a learning rate range test gives the reason for stopping, such as a NaN loss', () => {
  const ends = {
    diverged: /Stopped at 2\.\d+e-7: the smoothed/,
    notFinite: /Stopped after .*NaN/,
    range: /All 100/,
  };
  for (const [ended, expected] of Object.entries(ends)) {
    const text = rangeTestText(found([1, 1, 1, 1, 9], { ended: ended as RangeTestResult['ended'] }));
    assert.match(text, expected);
    assert.match(text, /No suggestion: .* 0\.02\./);
  }
});

test("the JSON of a learning rate range test has each step's loss and a rounded suggested learning rate", () => {
  const json = JSON.parse(rangeTestJson(found([2, 1], { suggestion: 0.0031622 }))) as RangeTestResult;
  assert.equal(json.suggestion, 0.0032);
  assert.equal(JSON.parse(rangeTestJson(found([2, 1]))).suggestion, null);
  assert.deepEqual(json.points[0], { learningRate: 1e-7, loss: 2, smoothedLoss: 2 });
});

test('a short LR range test shows every step in both the table and the chart', () => {
  const points = [
    { learningRate: 1e-7, loss: 13, smoothedLoss: 12 },
    { learningRate: 1e-3, loss: 5, smoothedLoss: 6.4 },
    { learningRate: 10, loss: 0.5, smoothedLoss: 1 },
  ];
  const empty = (rows: number): string[] => Array(rows).fill('        |');
  assert.deepEqual(
    rangeTestText(found([], { points, ended: 'notFinite' }))
      .split('\n')
      .slice(0, -3),
    [
      'tiny  stage "head", adam on cpu, 3 of 100 steps of 32 samples',
      '',
      'learning rate    loss  smoothed',
      '         1e-7  13.000    12.000',
      '        0.001  5.0000    6.4000',
      '           10  0.5000    1.0000',
      '',
      ' 12.000 |*',
      ...empty(5),
      `        |${'*'.padStart(36)}`,
      ...empty(4),
      ` 1.0000 |${'*'.padStart(71)}`,
      `        +${'-'.repeat(71)}`,
      `         1e-7${'10'.padStart(67)}`,
      '',
    ],
  );
});

test('thaw lr-find summarizes a long test in a table of evenly spaced steps', () => {
  const rows = rangeTestText(found([...Array(20).keys()]))
    .split('\n\n')[1]
    ?.split('\n')
    .slice(1);
  assert.deepEqual(
    rows?.map((row) => Number(row.slice(-6))),
    [0, 2, 3, 5, 7, 9, 10, 12, 14, 16, 17, 19],
  );
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { scaleLines, scaleSummary } from './scale-text.ts';

const stage = {
  name: 'head',
  stepsPerEpoch: 10,
  gradientBytes: 125e6,
  storedBefore: false,
  cacheBytes: 1,
  viewsMet: 2,
};
const plan = {
  data: { shards: 4, samples: { train: 100, validation: 20, test: 20 } },
  stages: [stage, { ...stage, name: 'all', storedBefore: true }, { ...stage, name: 'whole', cacheBytes: 0 }],
};
const measured = {
  ...{ readSeconds: 0.5, computingShare: 0, peakBytes: 2e9 },
  stages: [
    { frozenSeconds: 0.1, shardSeconds: 4 },
    { frozenSeconds: 0.1, shardSeconds: 40 },
  ],
};

test('the first pass reads every view of each training sample, and is shared by all trainers', () => {
  const { stages } = scaleSummary(plan as never, measured, 8);
  // 100 samples in two views and 20 of the validation set, at half a second each.
  assert.deepEqual(
    stages[0]?.estimates.map(({ trainers, firstPassSeconds }) => [trainers, firstPassSeconds]),
    [
      [1, 110],
      [2, 55],
      [4, 27.5],
      [8, 13.75],
    ],
  );
  // Neither results of an earlier stage nor those that nobody stores need a pass of their own.
  assert.deepEqual(
    stages.slice(1).map(({ estimates }) => estimates[0]?.firstPassSeconds),
    [0, 0],
  );
  // The gradient takes 3n - 2 seconds between n trainers: 16 s alone, 8 + 4 for two, 4 + 10 for four.
  assert.deepEqual(
    stages.map(({ bestTrainers }) => bestTrainers),
    [2, 4, 1],
  );
});

test('the table has a column for each number of trainers, and says what holds them up', () => {
  const lines = scaleLines(scaleSummary(plan as never, measured, 4));
  assert.deepEqual(lines.slice(1, 6), [
    'reading a sample takes 500.0 ms here, and computing up to 2.0 GB of memory',
    'trainers have machines like this one, and 125.0 MB/s between them',
    'trainers                  1      2      4',
    'first pass, head       1:50 55.0 s 27.5 s',
    'epoch, head            2:40   2:00   2:20',
  ]);
  assert.ok(lines.includes('the first pass of head waits for reading and decoding: 100 % of its time'));
  assert.ok(lines.includes('an epoch of head is over soonest with 2 trainers'));
  assert.equal(lines.at(-1), 'an epoch of whole is over soonest with 1 trainer');
});

test('a table that is too wide keeps the most trainers, and a slow network is named as what holds them up', () => {
  const lines = scaleLines(scaleSummary(plan as never, { ...measured, readSeconds: 0.01 }, 1024));
  assert.match(lines[3] ?? '', /^trainers +1 +2 +4 .* 1024$/);
  assert.ok(lines.every((line) => line.length <= 80));
  assert.ok(lines.includes('the first pass of head waits for the frozen layers: 100 % of its time'));
});

test('of long videos the first pass reads windows, and its share of reading is rounded', () => {
  const data = { ...plan.data, windows: { train: 400, validation: 200 } };
  const lines = scaleLines(
    scaleSummary({ ...plan, data } as never, { ...measured, readSeconds: 0.2, computingShare: 1 }, 1),
  );
  // A thousand windows take 0.2 s for reading and 0.1 s for computing.
  assert.match(lines[4] ?? '', /^first pass, head +5:00 /);
  assert.ok(lines.includes('the first pass of head waits for reading and decoding: 67 % of its time'));
});

test('times of hours get wider columns, so that they stay apart', () => {
  const slow = { ...measured, stages: [{ frozenSeconds: 0.1, shardSeconds: 400 }] };
  // Ten steps take 1600 s each, 800 + 4 s with two trainers, and 400 + 10 s with four.
  assert.equal(scaleLines(scaleSummary(plan as never, slow, 4))[5], 'epoch, head          4:26:40 2:14:00 1:08:20');
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { goldenFile } from '../../test/support/golden.ts';
import { scaleLines, scaleSummary } from './scale-text.ts';

const golden = goldenFile(import.meta.url);

const stage = {
  name: 'head',
  stepsPerEpoch: 10,
  localSteps: 1,
  wireBytes: 125e6,
  storedBefore: false,
  cacheBytes: 1,
  viewsMet: 2,
};
const plan = {
  data: { shards: 4, samples: { train: 100, validation: 20, test: 20 } },
  stages: [stage, { ...stage, name: 'all', storedBefore: true }, { ...stage, name: 'whole', cacheBytes: 0 }],
};
const measured = {
  readSeconds: 0.5,
  computingShare: 0,
  peakBytes: 2e9,
  stages: [
    { frozenSeconds: 0.1, shardSeconds: 4 },
    { frozenSeconds: 0.1, shardSeconds: 40 },
  ],
};

test('thaw plan estimates that doubling the trainers halves the feature extraction time', () => {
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
  // The gradient takes 2 (n - 1) / n seconds between n trainers: 16 s alone, 8 + 1 for two, 4 + 1.5 for four.
  assert.deepEqual(
    stages.map(({ bestTrainers }) => bestTrainers),
    [4, 4, 1],
  );
});

test('the scaling table has a column per trainer count and names the bottleneck', () => {
  const lines = scaleLines(scaleSummary(plan as never, measured, 4));
  golden('scaling estimates', lines.slice(1, 6));
  assert.match(lines.join('\n'), /first pass of head .*decoding: 100 %/);
  assert.match(lines.join('\n'), /epoch of head .* 4 trainers$/m);
  assert.match(lines.at(-1) ?? '', /epoch of whole .* 1 trainer$/);
});

test('the scaling table fits 80 columns and still includes the largest trainer count', () => {
  const lines = scaleLines(scaleSummary(plan as never, { ...measured, readSeconds: 0.01 }, 1024));
  assert.match(lines[3] ?? '', /^trainers +1 +2 +4 .* 1024$/);
  assert.ok(lines.every((line) => line.length <= 80));
  assert.match(lines.join('\n'), /first pass of head .*frozen layers: 100 %/);
});

test('the estimated feature extraction time for long videos is based on the number of clips', () => {
  const data = { ...plan.data, windows: { train: 400, validation: 200 } };
  const lines = scaleLines(
    scaleSummary({ ...plan, data } as never, { ...measured, readSeconds: 0.2, computingShare: 1 }, 1),
  );
  // A thousand windows take 0.2 s for reading and 0.1 s for computing.
  assert.match(lines[4] ?? '', /^first pass, head +5:00 /);
  assert.match(lines.join('\n'), /first pass of head .*decoding: 67 %/);
});

test('the scaling table widens its columns for durations of an hour or more', () => {
  const slow = { ...measured, stages: [{ frozenSeconds: 0.1, shardSeconds: 400 }] };
  // Ten steps take 1600 s each, 800 + 1 s with two trainers, and 400 + 1.5 s with four.
  assert.equal(scaleLines(scaleSummary(plan as never, slow, 4))[5], 'epoch, head          4:26:40 2:13:30 1:06:55');
});

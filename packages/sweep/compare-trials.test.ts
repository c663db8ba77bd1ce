import assert from 'node:assert/strict';
import { test } from 'node:test';
import { promoted, ranked, type Trial } from './compare-trials.ts';

const rules = { trials: 9, rungs: [1, 2], factor: 2, isLessBetter: false, testAll: false, failuresMax: 9 };

/** A trial's state, and its value at each rung that it came to and at its end. */
type Told = readonly [state: Trial['state'], ...values: number[]];

function trialsOf(told: readonly Told[]): readonly Trial[] {
  return told.map(([state, ...values], i) => ({
    number: i + 1,
    settings: {},
    places: {},
    state,
    seconds: 1,
    standings: values.map((value, rung) => ({ epochs: rung + 1, value, loss: 1 })),
  }));
}

for (const [what, told, expected] of [
  [
    'the better of two paused trials',
    [
      ['paused', 0.1],
      ['paused', 0.2],
    ],
    2,
  ],
  ['no trial until there are enough to compare', [['paused', 0.1], ['running']], undefined],
  [
    'no trial if the best trial is already running',
    [
      ['paused', 0.1],
      ['running', 0.2],
    ],
    undefined,
  ],
  [
    'no trial that beats only a failed trial',
    [
      ['failed', 0.1],
      ['paused', 0.2],
    ],
    undefined,
  ],
  [
    'a trial on the lowest rung first',
    [
      ['paused', 0.8, 0.8],
      ['paused', 0.7, 0.7],
      ['paused', 0.9],
      ['paused', 0.1],
    ],
    3,
  ],
  [
    'a trial that beats a trial that finished before the rung',
    [
      ['trained', 0.1],
      ['paused', 0.2, 0.3],
    ],
    2,
  ],
  [
    'no trial that is worse than a trial that finished before the rung',
    [
      ['trained', 0.9],
      ['paused', 0.2, 0.3],
      ['paused', 0.1, 0.2],
    ],
    undefined,
  ],
  [
    'no trial that is alone on its rung, whatever its earlier results',
    [
      ['paused', 0.1],
      ['paused', 0.9, 0.9],
    ],
    undefined,
  ],
] as const satisfies readonly [string, readonly Told[], number | undefined][]) {
  test(`successive halving promotes ${what}`, () => {
    assert.equal(promoted(trialsOf(told), rules)?.number, expected);
  });
}

test('successive halving promotes the lower-numbered of two tied trials, regardless of list order', () => {
  const trials = trialsOf([['paused', 0.5], ['paused', 0.5]]).toReversed(); // biome-ignore format: a table
  assert.deepEqual([promoted(trials, rules)?.number, ranked(trials, rules)[0]?.number], [1, 1]);
});

test('sweep trials that trained further rank higher, and equally trained trials are ranked by metric', () => {
  const trials = trialsOf([
    ['paused', 0.9],
    ['trained', 0.1, 0.1, 0.2],
    ['paused', 0.8, 0.6],
    ['running'],
    ['trained', 0.3],
    ['paused', 0.5, 0.7],
  ]);
  const order = (isLessBetter: boolean) => ranked(trials, { isLessBetter }).map(({ number }) => number);
  assert.deepEqual(order(false), [5, 2, 6, 3, 1]);
  assert.deepEqual(order(true), [2, 5, 3, 6, 1]);
});

import assert from 'node:assert/strict';
import { it } from 'node:test';
import { sweepSeconds } from './sweep-seconds.ts';
import { sweepTimes, type TrialTimes } from './sweep-times.ts';

/** A trial that trains a head, then some blocks, on features of the given samples. */
function trial(rows: string, blocks: string, passSeconds = 10): TrialTimes {
  return {
    startSeconds: 5,
    testSeconds: 3,
    stages: [
      { trainSeconds: 8, features: `${rows} whole`, passSeconds: 20, isStoredBefore: false },
      { trainSeconds: 18, features: `${rows} ${blocks}`, passSeconds, isStoredBefore: true },
    ],
  };
}

const values = (count: number) => ({ values: Array.from({ length: count }, (_, i) => i) });
const first = { times: trial('turned', 'last'), epochs: 9 };
const otherRows = { parameter: values(2), times: trial('cut', 'last'), epochs: 9 };
const otherBlocks = { parameter: values(2), times: trial('turned', 'last two'), epochs: 9 };
const otherRate = { parameter: values(3), times: trial('turned', 'last'), epochs: 9 };

it('the sweep time estimate counts work that several trials share only once', () => {
  const times = (changed: Parameters<typeof sweepTimes>[0]['changed'], trials = 12) =>
    sweepTimes({ first, changed, sharedStages: 1, trials });
  assert.deepEqual(times([otherRate]), {
    startSeconds: 5,
    testSeconds: 3,
    passSeconds: 20,
    sharedSeconds: 8,
    epochSeconds: 2,
  });
  // The pass for the head keeps the features of all trials' blocks.
  assert.equal(times([otherBlocks, otherRate]).passSeconds, 20);
  assert.equal(times([otherRows, otherBlocks, otherRate]).passSeconds, 2 * 20);
  assert.equal(times([{ ...otherRows, parameter: { uniform: { min: 0, max: 1 } } }], 7).passSeconds, 7 * 20);
});

it('the sweep time estimate accounts for trial concurrency and the time limit', () => {
  const times = sweepTimes({ first, changed: [otherRate], sharedStages: 1, trials: 12 });
  const shape = { times, epochs: 9 };
  const price = {
    sharedRuns: 2,
    rounds: [
      { trials: 12, epochs: 1 },
      { trials: 1, epochs: 8 },
    ],
  };
  const ending = 5 + 3;
  assert.equal(sweepSeconds({}, shape, price, 1), 20 + 2 * 8 + 12 * (5 + 2) + (5 + 16) + ending);
  assert.equal(sweepSeconds({}, shape, price, 4), 20 + 2 * 8 + 3 * (5 + 2) + (5 + 16) + ending);
  assert.equal(sweepSeconds({ minutes: 1 }, shape, price, 1), 60 + (5 + 18) + ending, 'only the best one goes on');
  assert.equal(sweepSeconds({ minutes: 1.5 }, shape, price, 1), 90 + (5 + 18) + ending);
  assert.equal(sweepSeconds({}, { epochs: 9 }, price, 1), null, 'the pace is not known');
});

it('the sweep time estimate counts one feature extraction pass per distinct set of features', () => {
  const passing = (features: string, passSeconds: number) => {
    const stages = [{ trainSeconds: 9, features, passSeconds, isStoredBefore: false }];
    return { times: { startSeconds: 5, testSeconds: 3, stages }, epochs: 9 };
  };
  const passes = (ofFirst: number, ofOthers: number) => {
    const changed = [{ parameter: values(4), ...passing('small', ofOthers) }];
    return sweepTimes({ first: passing('large', ofFirst), changed, sharedStages: 0, trials: 12 }).passSeconds;
  };
  assert.deepEqual([passes(20, 10), passes(0, 0)], [20 + 3 * 10, 0]);
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { noFeatureCounts, takeSavings } from './feature-counts.ts';
import { type CostsByLevel, costsOf, type LevelCosts, savingsOf } from './level-costs.ts';

const unmeasured = { seconds: 0, rows: 0 };
const second = { seconds: 10, rows: 10 };
const level = { key: 'a', name: 'a', rowBytes: 4 };

const cases: readonly [what: string, costs: Partial<LevelCosts>, samples: number, seconds: number][] = [
  ['count every use of an entry except the first', { fromInput: second, served: 30, filled: 10 }, 20, 20],
  ['subtract the read time', { fromInput: second, served: 30, readSeconds: 5 }, 30, 25],
  ['are never negative', { fromInput: second, served: 3, readSeconds: 5 }, 3, 0],
  ['are zero for features that were computed but never read', { fromInput: second, served: 0, filled: 10 }, 0, 0],
  [
    'fall back to the compute time from an earlier layer if the full time is unknown',
    { fromCached: { seconds: 1, rows: 10 }, served: 30 },
    30,
    3,
  ],
  [
    'use the full compute time from pixels if it is known',
    { fromInput: second, fromCached: { seconds: 1, rows: 10 }, served: 3 },
    3,
    3,
  ],
  ['are zero seconds if the compute time was never measured', { served: 30, readSeconds: 1 }, 30, 0],
];

for (const [what, given, samples, seconds] of cases) {
  test(`estimates of the time saved by the feature cache ${what}`, () => {
    const costs: CostsByLevel = new Map();
    Object.assign(costsOf(costs, level), { fromInput: unmeasured, ...given });
    assert.deepEqual(savingsOf(costs), { samples, seconds });
  });
}

test('the reported time saved by the feature cache ignores a layer that is slower to read than to recompute', () => {
  const costs: CostsByLevel = new Map();
  Object.assign(costsOf(costs, level), { fromInput: second, served: 2 });
  Object.assign(costsOf(costs, { key: 'b' }), { served: 1, readSeconds: 100 });
  assert.deepEqual(savingsOf(costs), { samples: 3, seconds: 2 });
});

test('each report of the time saved by the feature cache covers only the period since the last report', () => {
  const counts = noFeatureCounts();
  const after = (changes: Partial<LevelCosts>): number[] => {
    Object.assign(costsOf(counts.costs, level), changes);
    const { samples, seconds } = takeSavings(counts);
    return [samples, seconds];
  };
  assert.deepEqual(after({ fromInput: second, served: 10, readSeconds: 1 }), [10, 9]);
  assert.deepEqual(after({ filled: 4 }), [0, 0]);
  assert.deepEqual(after({ served: 20, readSeconds: 2 }), [6, 5]);
});

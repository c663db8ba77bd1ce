import assert from 'node:assert/strict';
import { it } from 'node:test';
import { fc } from '../../../../../test/support/fast-check.ts';
import { hungarianMatching } from './hungarian.ts';

function leastCost([row, ...others]: readonly number[][], pairs: number): number {
  if (pairs === 0) return 0;
  if (!row) return Number.POSITIVE_INFINITY;
  const without = (column: number) => others.map((other) => other.toSpliced(column, 1));
  return Math.min(leastCost(others, pairs), ...row.map((cost, column) => cost + leastCost(without(column), pairs - 1)));
}

it('Hungarian matching finds the same minimum cost as an exhaustive search on random matrices', () => {
  const rows = (length: number) => fc.array(fc.integer({ min: -9, max: 9 }), { minLength: length, maxLength: length });
  const matrices = fc.nat(6).chain((columns) => fc.array(rows(columns), { maxLength: 6 }));
  fc.assert(
    fc.property(matrices, (costs) => {
      const pairs = hungarianMatching(costs);
      const count = Math.min(costs.length, costs[0]?.length ?? 0);
      for (const side of [0, 1]) assert.equal(new Set(pairs.map((pair) => pair[side])).size, count);
      const total = pairs.reduce((sum, [row, column]) => sum + (costs[row]?.[column] as number), 0);
      assert.equal(total, leastCost(costs, count));
    }),
    { numRuns: 500 },
  );
});

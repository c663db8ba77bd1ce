import assert from 'node:assert/strict';
import { it } from 'node:test';
import { fc } from '../../../test/support/fast-check.ts';
import { choleskySolve, gram, matmulTransposed } from './matrix.ts';

const rowOf = (length: number) =>
  fc.array(fc.integer({ min: -9, max: 9 }), { minLength: length, maxLength: length }).map((a) => Float64Array.from(a));

it('the Cholesky solver solves a ridge-regularized system, even with linearly dependent rows', async () => {
  const rows = fc.array(rowOf(6), { minLength: 1, maxLength: 11 });
  await fc.assert(
    fc.asyncProperty(rows, rowOf(11), async (a, long) => {
      const [system, right] = [await gram(a), long.slice(0, a.length)];
      assert.deepEqual(system, matmulTransposed(a, a));
      const [x = right] = choleskySolve(system, 0.5, [right]);
      for (const [i, row] of system.entries()) {
        const found = row.reduce((sum, value, j) => sum + value * (x[j] as number), 0.5 * (x[i] as number));
        assert.ok(Math.abs(found - (right[i] as number)) < 1e-8);
      }
    }),
  );
});

it('the Gram matrix of wide rows equals their pairwise dot products', async () => {
  const rows = fc.array(rowOf(300), { minLength: 1, maxLength: 8 });
  await fc.assert(
    fc.asyncProperty(rows, async (a) => assert.deepEqual(await gram(a), matmulTransposed(a, a))),
    { numRuns: 10 },
  );
});

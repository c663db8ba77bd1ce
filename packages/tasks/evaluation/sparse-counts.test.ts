import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { fc } from '../../../test/support/fast-check.ts';
import { addSparse, denseOf, matrixOf, type SparseCounts, sparseOf, sparseProblem, totalOf } from './sparse-counts.ts';

const size = 12;
const dense = fc.array(fc.oneof(fc.constant(0), fc.nat(1000)), { minLength: size, maxLength: size });

it('adding sparse count vectors in any order gives the same sum as adding dense vectors', () => {
  fc.assert(
    fc.property(fc.array(dense, { maxLength: 6 }), (all) => {
      const sums = Array.from({ length: size }, (_, cell) => all.reduce((sum, one) => sum + (one[cell] as number), 0));
      const added = addSparse(all.map(sparseOf));
      assert.deepEqual(added, sparseOf(sums));
      assert.deepEqual(addSparse([...all].reverse().map(sparseOf)), added);
      assert.deepEqual([...denseOf(added, size)], sums);
      assert.deepEqual(matrixOf(added, 3).flat(), sums.slice(0, 9));
      assert.equal(totalOf(added), totalOf({ cells: [], counts: sums }));
      assert.equal(sparseProblem(added, size), null);
    }),
  );
});

describe('validation of received sparse counts', () => {
  const cases: readonly (readonly [string, SparseCounts, RegExp])[] = [
    ['rejects a count without a cell index', { cells: [1], counts: [1, 2] }, /1 cells and 2 counts/],
    ['rejects a cell index out of range', { cells: [1, 12], counts: [1, 1] }, /cell 12; expected cells below 12/],
    ['rejects a duplicate cell index', { cells: [3, 3], counts: [1, 1] }, /cell 3 after cell 3/],
    ['rejects cell indices in descending order', { cells: [3, 2], counts: [1, 1] }, /cell 2 after cell 3/],
    ['rejects a zero count', { cells: [3], counts: [0] }, /zero count.* cell 3/],
  ];
  for (const [name, counts, said] of cases) {
    it(name, () => assert.match(sparseProblem(counts, size) ?? 'nothing wrong', said));
  }
});

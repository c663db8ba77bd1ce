import assert from 'node:assert/strict';
import { it } from 'node:test';
import { keyedStream } from '@thaw/common/random/stream.ts';
import { fc } from '../../../test/support/fast-check.ts';
import { choleskySolve, gram, type Matrix, matmulTransposed } from './matrix.ts';
import { roundedGram } from './rounded-gram.ts';

const dot = (a: Float64Array, b: Float64Array): number =>
  a.reduce((sum, value, i) => sum + value * (b[i] as number), 0);
const dotProducts = (a: Matrix, b: Matrix): Matrix => a.map((row) => Float64Array.from(b, (other) => dot(row, other)));

function randomMatrix(rows: number, columns: number): Float64Array[] {
  const stream = keyedStream(rows, 'initialise', 'head');
  return Array.from({ length: rows }, () => Float64Array.from({ length: columns }, () => stream.below(19) - 9));
}

const rowOf = (length: number) =>
  fc.array(fc.integer({ min: -9, max: 9 }), { minLength: length, maxLength: length }).map((a) => Float64Array.from(a));

it('the Cholesky solver solves a ridge-regularized system, even with linearly dependent rows', async () => {
  const rows = fc.array(rowOf(6), { minLength: 1, maxLength: 11 });
  await fc.assert(
    fc.asyncProperty(rows, rowOf(11), async (a, long) => {
      const [system, right] = [await gram(a), long.slice(0, a.length)];
      assert.deepEqual(system, dotProducts(a, a));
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
    fc.asyncProperty(rows, async (a) => assert.deepEqual(await gram(a), dotProducts(a, a))),
    { numRuns: 10 },
  );
});

it('products that span several blocks and slices equal the pairwise dot products', async () => {
  const [a, b] = [randomMatrix(101, 515), randomMatrix(199, 515)];
  assert.deepEqual(matmulTransposed(a, b), dotProducts(a, b));
  assert.deepEqual(await gram(b), dotProducts(b, b));
});

it('the Cholesky solver solves the equations of the chosen unknowns, and leaves the others zero', async () => {
  const [system, right] = [await gram(randomMatrix(83, 40)), randomMatrix(5, 83)];
  const unknowns = [...system.keys()].filter((i) => i % 4 !== 1);
  for (const [k, x] of choleskySolve(system, 0.5, right, unknowns).entries()) {
    for (const [i, row] of system.entries()) {
      if (unknowns.includes(i))
        assert.ok(Math.abs(dot(row, x) + 0.5 * (x[i] as number) - (right[k]?.[i] as number)) < 1e-8);
      else assert.equal(x[i], 0);
    }
  }
});

it("the rounded Gram matrix is within 0.1% of the rows' norms, also with outliers, equal values and empty rows", async () => {
  const a = randomMatrix(101, 2100).map((row, i) => row.map((value) => value * 10 ** ((i % 9) - 4)));
  a[0]?.fill(0);
  a[1]?.fill(7);
  a[2]?.fill(-7);
  a[3]?.fill(0).fill(1e6, 5, 6);
  a[4]?.fill(1e4, 1030, 1031);
  const read = (row: number, start: number, target: Float64Array): void =>
    target.set(a[row]?.subarray(start, start + target.length) ?? []);
  const [found, exact] = [
    await roundedGram({ rows: 101, columns: 2100, read }, async () => undefined),
    dotProducts(a, a),
  ];
  const norms = a.map((row) => Math.sqrt(dot(row, row)));
  for (const [i, row] of exact.entries()) {
    const isClose = (value: number, j: number): boolean =>
      Math.abs((found[i]?.[j] as number) - value) <= 1e-3 * (norms[i] as number) * (norms[j] as number);
    assert.ok(row.every(isClose), `row ${i}`);
  }
});

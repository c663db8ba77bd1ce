import assert from 'node:assert/strict';
import { it } from 'node:test';
import { fc } from '../../../test/support/fast-check.ts';
import { thinPoints } from './thin-points.ts';

const lines = fc.array(fc.double({ min: -1e3, max: 1e3, noNaN: true }), { minLength: 1, maxLength: 400 });

it('downsampling a line keeps its endpoints, extremes and order, within the point limit', () => {
  fc.assert(
    fc.property(lines, fc.integer({ min: 4, max: 60 }), (values, pointsMax) => {
      const points = values.map((y, x) => ({ x, y }));
      const thin = thinPoints(points, pointsMax);
      assert.ok(thin.length <= pointsMax);
      assert.deepEqual([thin[0], thin.at(-1)], [points[0], points.at(-1)]);
      const extremes = (of: readonly { y: number }[]) => [
        Math.min(...of.map(({ y }) => y)),
        Math.max(...of.map(({ y }) => y)),
      ];
      assert.deepEqual(extremes(thin), extremes(points));
      const xs = thin.map(({ x }) => x);
      assert.ok(xs.every((x, i) => i === 0 || x > (xs[i - 1] as number)));
      if (points.length <= pointsMax) assert.equal(thin, points);
    }),
  );
});

it('downsampling keeps the first minimum and the first maximum of each bucket', () => {
  const points = [0, ...[5, 9, 1], ...[2, 8, 2, 8], 0].map((y, x) => ({ x, y }));
  assert.deepEqual(
    thinPoints(points, 6).map(({ x }) => x),
    [0, 2, 3, 4, 5, 8],
  );
});

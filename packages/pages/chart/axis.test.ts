import assert from 'node:assert/strict';
import { it } from 'node:test';
import { fc } from '../../../test/support/fast-check.ts';
import { axisOf, integerTicks, scaleOf } from './axis.ts';

const value = fc.double({ min: -1e6, max: 1e6, noNaN: true }).map((x) => (Math.abs(x) < 1e-6 ? 0 : x));

it('an axis covers its values with a limited number of round ticks', () => {
  fc.assert(
    fc.property(fc.array(value, { maxLength: 8 }), fc.integer({ min: 3, max: 9 }), (values, ticksMax) => {
      const { low, high, ticks } = axisOf(values, ticksMax);
      const [least, most] = values.length === 0 ? [0, 1] : [Math.min(...values), Math.max(...values)];
      const slack = (high - low) * 1e-6;
      assert.ok(low <= least + slack && high >= most - slack, `${low}..${high} holds ${least}..${most}`);
      assert.ok(ticks.length >= 2 && ticks.length <= ticksMax, `${ticks.length} ticks`);
      const step = (ticks[1] as number) - (ticks[0] as number);
      const leading = step / 10 ** Math.floor(Math.log10(step * 1.0001));
      assert.ok(
        [1, 2, 5].some((round) => Math.abs(leading - round) < 1e-3),
        `steps of ${step}`,
      );
    }),
    { examples: [[[-999999.9999945, -999999.9999970001], 7]] },
  );
});

const axes: readonly (readonly [values: readonly number[], ticks: readonly number[]])[] = [
  [[0, 1], [0, 0.2, 0.4, 0.6, 0.8, 1]],
  [[0.44, 0.99], [0.4, 0.6, 0.8, 1]],
  [[4, 4], [3, 3.5, 4, 4.5, 5]],
  [[0.001, 0.003], [0.001, 0.0015, 0.002, 0.0025, 0.003]],
  [[Number.NaN, Number.POSITIVE_INFINITY, 2, 4], [2, 2.5, 3, 3.5, 4]],
]; // biome-ignore format: a table

it('an axis has the expected round ticks for typical, constant and non-finite values', () => {
  for (const [values, ticks] of axes) assert.deepEqual(axisOf(values, 6).ticks, ticks);
});

it('an epoch axis has integer ticks that start at the first epoch', () => {
  assert.deepEqual(integerTicks(1, 20, 8), [1, 5, 10, 15, 20]);
  assert.deepEqual(integerTicks(1, 5, 8), [1, 2, 3, 4, 5]);
  assert.deepEqual(integerTicks(3, 3, 8), [3]);
  assert.deepEqual(integerTicks(0, 100, 8), [0, 20, 40, 60, 80, 100]);
  assert.deepEqual(integerTicks(4, 20, 8), [4, 10, 15, 20], 'none is nearer to the first than half a step');
  assert.deepEqual(integerTicks(5, 45, 8), [5, 10, 20, 30, 40]);
  fc.assert(
    fc.property(fc.nat(1000), fc.nat(10_000), (first, length) => {
      const ticks = integerTicks(first, first + length, 8);
      assert.ok(ticks.length <= 9 && ticks[0] === first);
      assert.ok(ticks.every((tick) => Number.isInteger(tick) && tick <= first + length));
      assert.deepEqual(
        ticks,
        [...new Set(ticks)].sort((a, b) => a - b),
      );
    }),
  );
});

it('a chart scale whose minimum equals its maximum places values at the middle of the axis', () => {
  assert.equal(scaleOf([2, 2], [0, 10])(2), 5);
  assert.equal(scaleOf([0, 4], [100, 0])(1), 75);
});

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { fc } from '../../test/support/fast-check.ts';
import { defaultRateRange, type RangePoint, rangeRateAt, rangeRecord, suggestedRate } from './range-test.ts';

const losses = fc.array(fc.double({ min: 0.01, max: 100, noNaN: true }), { minLength: 1, maxLength: 60 });
const steps = 100;

/** Points of a curve that is given as it would be after smoothing. */
function curve(smoothed: (step: number) => number, length = steps): RangePoint[] {
  return Array.from({ length }, (_, step) => ({
    learningRate: rangeRateAt(defaultRateRange, step),
    loss: 0,
    smoothedLoss: smoothed(step),
  }));
}

describe('the learning rates of a range test', () => {
  it('start and end exactly at the bounds, and grow geometrically', () => {
    const range = fc.record({
      from: fc.double({ min: 1e-9, max: 1e-2, noNaN: true }),
      factor: fc.double({ min: 1.5, max: 1e9, noNaN: true }),
      steps: fc.integer({ min: 20, max: 300 }),
    });
    fc.assert(
      fc.property(range, ({ from, factor, steps: count }) => {
        const to = from * factor;
        const rates = Array.from({ length: count }, (_, step) => rangeRateAt({ from, to, steps: count }, step));
        assert.deepEqual([rates[0], rates.at(-1)], [from, to]);
        const growth = factor ** (1 / (count - 1));
        for (const [i, rate] of rates.slice(1).entries()) {
          assert.ok(Math.abs(rate / (rates[i] as number) / growth - 1) < 1e-9, `step ${i + 1}`);
        }
      }),
    );
  });
});

describe('the loss recorded in a learning-rate range test', () => {
  it('is smoothed by a bias-corrected moving average with decay 0.98', () => {
    fc.assert(
      fc.property(losses, (given) => {
        const record = rangeRecord();
        const added: number[] = [];
        for (const loss of given) {
          if (record.diverged) break;
          added.push(loss);
          record.add(0.1, loss);
        }
        const weights = added.map((_, i) => 0.98 ** (added.length - 1 - i));
        const total = weights.reduce((sum, weight) => sum + weight, 0);
        const mean = added.reduce((sum, loss, i) => sum + loss * (weights[i] as number), 0) / total;
        const last = record.points.at(-1) as RangePoint;
        assert.ok(Math.abs(last.smoothedLoss / mean - 1) < 1e-9, `${last.smoothedLoss} ${mean}`);
        assert.equal(last.loss, added.at(-1));
      }),
    );
  });

  it('counts as diverged once its moving average exceeds 4 times its minimum so far', () => {
    fc.assert(
      fc.property(losses, (given) => {
        const record = rangeRecord();
        for (const loss of given) if (!record.diverged) record.add(0.1, loss);
        const smoothed = record.points.map(({ smoothedLoss }) => smoothedLoss);
        const isOver = smoothed.map((loss, i) => loss > 4 * Math.min(...smoothed.slice(0, i + 1)));
        assert.equal(isOver.indexOf(true), record.diverged ? smoothed.length - 1 : -1);
      }),
    );
    const record = rangeRecord();
    record.add(0.1, 1);
    record.add(0.2, 1000);
    assert.ok(record.diverged);
    assert.throws(() => record.add(0.4, 1), /after the end/);
  });
});

describe('the suggested learning rate', () => {
  const cases: readonly [string, (step: number) => number, number | null][] = [
    ['is where the loss falls most steeply', (step) => 2 / (1 + Math.exp((step - 60) / 5)), 60],
    ['is the lowest eligible rate if the loss falls linearly', (step) => 500 - step, 10],
    ['is null if the loss only rises', (step) => step, null],
    ['is null if the loss is constant', () => 1, null],
    [
      'ignores a loss drop in the first tenth of the steps',
      (step) => (step < 5 ? 90 - step : step === 50 ? 80 : 81),
      49,
    ],
    ['ignores a loss drop in the last five points', (step) => (step > 95 ? 0 : step > 50 ? 8 : 9), 50],
  ];
  for (const [name, smoothed, expected] of cases) {
    it(name, () => {
      const points = curve(smoothed);
      assert.equal(suggestedRate(points, steps), expected === null ? null : points[expected]?.learningRate);
    });
  }

  it('is null if the range test stopped after too few steps', () => {
    assert.equal(
      suggestedRate(
        curve((step) => 50 - step, 16),
        steps,
      ),
      null,
    );
  });

  it("ignores the first tenth of the range test's steps", () => {
    const points = curve((step) => 500 - step, 25);
    assert.equal(suggestedRate(points, 25), points[2]?.learningRate);
  });

  it('does not depend on the scale of the loss', () => {
    fc.assert(
      fc.property(
        fc.array(fc.nat(1000), { minLength: 20, maxLength: steps }),
        fc.integer({ min: -8, max: 8 }),
        (ys, power) => {
          const plain = curve((step) => ys[step] as number, ys.length);
          const scaled = curve((step) => (ys[step] as number) * 2 ** power, ys.length);
          assert.equal(suggestedRate(scaled, steps), suggestedRate(plain, steps));
        },
      ),
    );
  });
});

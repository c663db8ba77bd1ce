import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { keyedStream } from '@thaw/common/random/stream.ts';
import { fc } from '../../../../test/support/fast-check.ts';
import { atTemperature, bestTemperature, lossesAt, temperatureGrid } from './temperature.ts';

const logits = fc.array(fc.double({ min: -20, max: 20, noNaN: true }), { minLength: 2, maxLength: 6 });

function softmax(values: readonly number[]): number[] {
  const powers = values.map((value) => Math.exp(value));
  const total = powers.reduce((sum, power) => sum + power, 0);
  return powers.map((power) => power / total);
}

it('temperature scaling of probabilities equals dividing the logits by the temperature', () => {
  fc.assert(
    fc.property(logits, fc.constantFrom(...temperatureGrid), (values, temperature) => {
      const found = atTemperature(Float32Array.from(softmax(values)), temperature);
      const expected = softmax(values.map((value) => value / temperature));
      for (const [i, p] of expected.entries()) assert.ok(Math.abs((found[i] as number) - p) < 1e-5);
      const [losses] = [lossesAt(Float32Array.from(softmax(values)), 0, [temperature])];
      assert.ok(Math.abs((losses[0] as number) + Math.log(expected[0] as number)) < 1e-4 / Math.min(1, temperature));
    }),
  );
});

it('temperature scaling never changes the top class, and is the identity at temperature 1', () => {
  fc.assert(
    fc.property(logits, fc.constantFrom(...temperatureGrid), (values, temperature) => {
      const given = Float32Array.from(softmax(values));
      for (const [i, p] of atTemperature(given, 1).entries()) assert.ok(Math.abs(p - (given[i] as number)) < 1e-6);
      const found = atTemperature(given, temperature);
      assert.equal(Math.max(...found), found[given.indexOf(Math.max(...given))]);
    }),
  );
});

it('a zero probability has a finite loss at every temperature', () => {
  const losses = lossesAt(Float32Array.of(1, 0), 1, temperatureGrid);
  assert.ok(losses.every((loss) => Number.isFinite(loss) && loss > 0));
});

describe('the best temperature', () => {
  /** Labels sampled from softmax(logits), and a model that predicts softmax(logits * sharpness). */
  function summed(sharpness: number): number[] {
    const stream = keyedStream(3, 'initialise', 'temperature');
    const sums = new Array<number>(temperatureGrid.length).fill(0);
    for (let sample = 0; sample < 4000; sample++) {
      const own = [0, 0, 0].map(() => 3 * stream.uniform());
      let left = stream.uniform();
      const truth = softmax(own).findIndex((p) => {
        left -= p;
        return left < 0;
      });
      const said = Float32Array.from(softmax(own.map((value) => value * sharpness)));
      for (const [i, loss] of lossesAt(said, Math.max(0, truth), temperatureGrid).entries()) {
        sums[i] = (sums[i] as number) + loss;
      }
    }
    return sums;
  }

  for (const sharpness of [0.5, 1, 2.5]) {
    it(`is about ${sharpness} for a model whose calibrated logits were multiplied by ${sharpness}`, () => {
      const found = bestTemperature(summed(sharpness));
      assert.ok(Math.abs(found / sharpness - 1) < 0.06, `${found}`);
    });
  }

  it('is interpolated to within 0.1% between the candidate temperatures', () => {
    for (const wanted of [0.3, 0.77, 1.234, 5.4, 11.9]) {
      const losses = temperatureGrid.map((t) => Math.cosh(Math.log(t / wanted)));
      assert.ok(Math.abs(bestTemperature(losses) / wanted - 1) < 1e-3, `${wanted}: ${bestTemperature(losses)}`);
    }
  });

  it('stays within the searched range, and is 1 if the loss does not depend on the temperature', () => {
    assert.equal(bestTemperature(temperatureGrid.map((t) => -t)), 16);
    assert.equal(bestTemperature(temperatureGrid.map((t) => t)), 0.25);
    assert.equal(bestTemperature(temperatureGrid.map(() => 7)), 1);
  });
});

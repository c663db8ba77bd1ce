import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { keyedStream } from '@thaw/common/random/stream.ts';
import { assertNear } from '@thaw/common/testing/assert-near.ts';
import type { Settings, SweepSpec } from './schema.ts';
import { valueAt } from './search-space.ts';
import { densityOf, type Observation, searchOf, suggest, trialCount } from './suggest.ts';

const rate = { logUniform: { min: 1e-5, max: 1e-1 } };
const parameters: SweepSpec['parameters'] = { 'train.seed': { values: [1, 2] }, 'train.l2': { values: [0, 0.1, 0.2] } };
const trial = (number: number) => ({ number, order: Object.keys(parameters), seen: [] });

describe('suggested trial settings', () => {
  it('cover every combination of a grid, with the first field changing least often', () => {
    const spec = { parameters, seed: 1 };
    assert.deepEqual([searchOf(spec), trialCount(spec)], ['grid', 6]);
    const all = Array.from({ length: 6 }, (_, i) => Object.values(suggest(spec, trial(i), []).settings));
    assert.deepEqual(all, [
      [1, 0],
      [1, 0.1],
      [1, 0.2],
      [2, 0],
      [2, 0.1],
      [2, 0.2],
    ]);
  });

  it('are deterministic for a seed, and contain no duplicates', () => {
    const spec = { parameters, seed: 7, search: { random: {} } };
    const seen: Settings[] = [];
    for (let number = 0; number < 6; number++) {
      const { settings } = suggest(spec, { ...trial(number), seen }, []);
      assert.deepEqual(suggest(spec, { ...trial(number), seen }, []).settings, settings);
      seen.push(settings);
    }
    assert.equal(new Set(seen.map((one) => JSON.stringify(one))).size, 6);
  });

  it('stay within integer, uniform and log-uniform ranges', () => {
    for (const place of [0, 0.3, 0.999_999]) {
      assert.ok((valueAt({ integers: { min: 2, max: 4 } }, place) as number) <= 4);
      const value = valueAt(rate, place) as number;
      assert.ok(value >= 1e-5 && value <= 1e-1, `${value}`);
      assert.equal(valueAt({ uniform: { min: 0, max: 1 } }, place), Number(place.toPrecision(4)));
    }
  });

  it('get closer to the optimum with Bayesian search than with random search', () => {
    const spec = { parameters: { rate, seed: { values: ['a', 'b', 'c', 'd'] } }, seed: 3 };
    const best = 0.7;
    const cost = (places: Observation['places']) =>
      Math.abs((places.rate as number) - best) + (Math.floor(4 * (places.seed as number)) === 2 ? 0 : 0.5);
    const costs = ([{ bayesian: {} }, { random: {} }] as const).map((search) => {
      let seen: Observation['places'][] = [];
      for (let number = 0; number < 40; number++) {
        const sorted = seen.toSorted((a, b) => cost(a) - cost(b));
        const observations = seen.map((places) => ({ places, rank: sorted.indexOf(places) }));
        seen = [...seen, suggest({ ...spec, search }, { number, order: [], seen: [] }, observations).places];
      }
      return seen.slice(20).reduce((sum, places) => sum + cost(places), 0) / 20;
    });
    assert.ok((costs[0] as number) < 0.5 * (costs[1] as number), `${costs}`);
  });
});

describe('a hyperparameter search', () => {
  it('is Bayesian by default if any parameter is a continuous range', () => {
    assert.equal(searchOf({ parameters: { ...parameters, rate } }), 'bayesian');
    const large = { seed: { integers: { min: 1, max: 25 } } };
    assert.equal(trialCount({ parameters: large, search: { grid: {} } }), 25);
  });

  it('repeats a parameter combination if no untried one is left', () => {
    const spec = { parameters: { seed: { values: [1] } }, seed: 1, search: { random: {} } };
    assert.deepEqual(suggest(spec, { ...trial(1), seen: [{ seed: 1 }] }, []).settings, { seed: 1 });
  });

  const values = [...'abcd'];
  /** The values of ten next trials. `tried`: those of earlier ones, the best first. */
  function nextAfter(tried: string, search: SweepSpec['search'] = { bayesian: {} }): string {
    const observations = Array.from(tried, (value, rank) => ({ places: { x: values.indexOf(value) / 4 }, rank }));
    const spec = { parameters: { x: { values } }, seed: 1, search };
    return Array.from({ length: 10 }, (_, i) => suggest(spec, trial(i), observations.toReversed()).settings.x).join('');
  }

  it('behaves like random search until ten trials have results', () => {
    assert.equal(nextAfter('aabaaaaaa'), nextAfter('', { random: {} }));
  });

  it('prefers the parameter values of the best trials after ten trials have finished', () => {
    assert.equal(nextAfter('aabaaaaaaa'), 'b'.repeat(10));
    assert.equal(nextAfter('aacbaaaaaa'), 'c'.repeat(10));
  });
});

describe('the density estimate of Bayesian search', () => {
  function sharesDrawn(density: ReturnType<typeof densityOf>, ...ranges: (readonly [from: number, to: number])[]) {
    const stream = keyedStream(1, 'sweep', 'density');
    const drawn = Array.from({ length: 2000 }, () => density.draw(stream));
    return ranges.map(([from, to]) => drawn.filter((place) => place >= from && place < to).length / drawn.length);
  }

  it('is a histogram with a uniform prior for a categorical parameter', () => {
    const density = densityOf([0.1, 0.2, 0.9], 4);
    assertNear([0, 0.3, 0.8, 1].map(density.at), [9 / 4, 1 / 4, 5 / 4, 5 / 4]);
    assertNear(sharesDrawn(density, [0, 0.25], [0.25, 0.75]), [9 / 16, 2 / 16], 0.03);
  });

  it('is a sum of Gaussian kernels, truncated to the range, for a numeric parameter', () => {
    const around = (place: number) => densityOf(new Array<number>(32).fill(place), null);
    // Scott's rule gives a bandwidth of 0.15 for 32 positions.
    const peak = 1 / (0.15 * Math.sqrt(2 * Math.PI));
    assertNear([0.4, 0.7].map(around(0.4).at), [(1 + 32 * peak) / 33, (1 + 32 * peak * Math.exp(-2)) / 33]);
    const shares = sharesDrawn(around(0.5), [0.35, 0.65], [0.2, 0.8]);
    assertNear(shares, [(32 * 0.683 + 0.3) / 33, (32 * 0.954 + 0.6) / 33], 0.03);
    assert.deepEqual(
      [0.05, 0.95].flatMap((place) => sharesDrawn(around(place), [0, 1])),
      [1, 1],
    );
  });
});

it('random search samples different values with a different seed', () => {
  const drawn = [1, 2].map((seed) => {
    const spec = { parameters: { rate }, seed, search: { random: {} } };
    return suggest(spec, { number: 0, order: ['rate'], seen: [] }, []).settings.rate;
  });
  assert.notEqual(drawn[0], drawn[1]);
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseSweep } from './parse-sweep.ts';
import { countOf, valueAt } from './search-space.ts';
import { searchOf, trialCount } from './suggest.ts';

test('hyperparameter sampling covers the whole range of list, integer, uniform and log-uniform parameters', () => {
  const last = 1 - Number.EPSILON;
  for (const [parameter, places, values] of [
    [{ values: ['a', 'b', 'c'] }, [0, 0.34, last, 1], ['a', 'b', 'c', 'c']],
    [{ integers: { min: 2, max: 4 } }, [0, 0.33, 0.34, last, 1], [2, 2, 3, 4, 4]],
    [{ uniform: { min: -1, max: 3 } }, [0, 0.5, 1], [-1, 1, 3]],
    [{ logUniform: { min: 0.0001, max: 1 } }, [0, 0.25, 0.5, 1], [0.0001, 0.001, 0.01, 1]],
  ] as const) {
    assert.deepEqual(
      places.map((place) => valueAt(parameter as never, place)),
      values,
    );
  }
  assert.deepEqual(
    [countOf({ integers: { min: 2, max: 4 } }), countOf({ uniform: { min: 0, max: 1 } })],
    [3, Infinity],
  );
});

test("a sweep's optional fields have defaults", () => {
  const specOf = (parameter: string, more = '') => {
    const job = '{task: imageClassification, model: {source: hf:a/b}, data: photos}';
    const text = `kind: FineTuneSweep\nspec:\n  job: ${job}\n${more}  parameters:\n    ${parameter}\n`;
    return parseSweep({ text, fileName: 'a.yaml', named: null, set: [] }).sweep.spec;
  };
  const range = specOf('train.l2: {uniform: {min: 0, max: 1}}', '  halving: {}\n');
  assert.deepEqual([searchOf(range), trialCount(range)], ['bayesian', 20]);
  assert.deepEqual([range.failuresMax, range.seed, range.suspend, range.halving], [3, 1, false, { factor: 3 }]);
  const listed = specOf('train.seed: {values: [1, 2, 3]}');
  assert.deepEqual([searchOf(listed), trialCount(listed)], ['grid', 3]);
  assert.equal(trialCount(specOf('train.seed: {values: [1, 2, 3]}', '  trials: 2\n')), 2);
  assert.equal(trialCount(specOf('train.seed: {values: [1, 2, 3]}', '  trials: 9\n')), 3);
});

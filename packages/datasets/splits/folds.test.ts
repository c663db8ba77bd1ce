import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { SplitName } from '@thaw/common/data/manifest.ts';
import { fc } from '../../../test/support/fast-check.ts';
import { foldOfEach, hasFolds, splitByFold } from './folds.ts';
import type { SplitSample } from './units.ts';

const rest = { train: 0.8, validation: 0.1 };

function setsOfAll(samples: readonly SplitSample[], of: number): readonly SplitName[][] {
  return Array.from({ length: of }, (_, i) => splitByFold(samples, { ...rest, fold: { number: i + 1, of } }));
}

/** Samples of a few classes, each of which is in two groups or more. */
const someSamples = fc
  .record({
    folds: fc.integer({ min: 2, max: 6 }),
    classes: fc.integer({ min: 1, max: 4 }),
    count: fc.integer({ min: 40, max: 120 }),
    groupSize: fc.integer({ min: 1, max: 5 }),
  })
  .map(({ folds, classes, count, groupSize }) => {
    const samples = Array.from({ length: count }, (_, i): SplitSample => {
      const group = Math.floor(i / groupSize);
      return { id: `${i}`, label: `class ${group % classes}`, ...(groupSize > 1 && { group: `${group}` }) };
    });
    return { folds, samples, groupSize };
  })
  .filter(({ samples, folds }) => hasFolds(samples, { fold: { number: 1, of: folds } }));

test('each sample is tested in exactly one fold, with groups kept whole and classes balanced', () => {
  fc.assert(
    fc.property(someSamples, ({ folds, samples, groupSize }) => {
      const all = setsOfAll(samples, folds);
      for (const [index, { label }] of samples.entries()) {
        assert.equal(all.filter((sets) => sets[index] === 'test').length, 1);
        assert.ok(all.every((sets) => sets.some((set, i) => set === 'train' && samples[i]?.label === label)));
      }
      for (const sets of all) {
        const ofGroups = new Map<string | undefined, Set<SplitName | undefined>>();
        for (const [i, { id, group = id }] of samples.entries())
          ofGroups.set(group, (ofGroups.get(group) ?? new Set()).add(sets[i]));
        assert.ok([...ofGroups.values()].every(({ size }) => size === 1));
      }
      for (const label of new Set(samples.map((sample) => sample.label))) {
        const tested = all.map((sets) => sets.filter((set, i) => set === 'test' && samples[i]?.label === label).length);
        assert.ok(Math.max(...tested) - Math.min(...tested) <= groupSize, `${label}: ${tested}`);
      }
      const sizes = all.map((sets) => sets.filter((set) => set === 'test').length);
      assert.ok(Math.max(...sizes) - Math.min(...sizes) <= 2 * groupSize, `${sizes}`);
    }),
  );
});

test('fold assignment does not depend on row order', () => {
  const samples = Array.from({ length: 90 }, (_, i) => {
    return { id: `${i}`, label: `class ${i % 4}`, ...(i > 40 && { group: `${i % 17}` }) };
  });
  const indices = samples.map((_, index) => (index * 37) % samples.length);
  const listed = indices.map((index) => samples[index] as SplitSample);
  for (const [fold, sets] of setsOfAll(samples, 4).entries())
    assert.deepEqual(
      setsOfAll(listed, 4)[fold],
      indices.map((index) => sets[index]),
    );
});

test('cross-validation is rejected if there are too few groups or a class occurs in only one fold', () => {
  const grouped = Array.from({ length: 30 }, (_, i) => ({ id: `${i}`, label: 'a', group: `${i % 3}` }));
  const rare = [...grouped.map(({ id }) => ({ id, label: 'a' })), { id: 'x', label: 'rare' }];
  for (const number of [1, 5]) {
    const fold = { number, of: 5 };
    assert.throws(() => splitByFold(grouped, { ...rest, fold }), {
      code: 'DataInvalid',
      message: 'spec.data.split.fold: found 3 groups for 5 folds; expected at most 3 folds',
    });
    assert.throws(() => splitByFold(rare, { ...rest, fold }), /"rare" .*one fold/);
  }
});

/** One sample for each letter, which is its class. */
const lettered = (labels: string): SplitSample[] => [...labels].map((label, i) => ({ id: `${i}`, label }));

test('the number of folds may not exceed the number of samples or groups', () => {
  assert.deepEqual([...foldOfEach(lettered('abc'), 3)].sort(), [1, 2, 3]);
  assert.equal(foldOfEach(lettered('ab'), 3), 'found 2 samples for 3 folds; expected at most 2 folds');
  assert.equal(foldOfEach(lettered('a'), 3), 'found 1 sample for 3 folds; expected more samples');
  const together = lettered('ab').map((sample) => ({ ...sample, group: 'all' }));
  assert.equal(foldOfEach(together, 2), 'found 1 group for 2 folds; expected more groups');
});

test('the error about a class too rare for cross-validation does not depend on sample order', () => {
  for (const labels of ['abcde', 'edcba']) {
    assert.throws(() => setsOfAll(lettered(labels), 2), /"a" .*one fold; .*two samples/);
  }
});

test('groups of different sizes are distributed over the folds so that the classes stay balanced', () => {
  for (const name of 'pqrstu') {
    const foldsOf = (...groups: readonly string[]): string => {
      const samples = groups.flatMap((labels, i) => lettered(labels).map((one) => ({ ...one, group: `${name}${i}` })));
      return [...foldOfEach(samples, 2)].join('');
    };
    assert.equal(foldsOf('a', 'a', 'a', 'aaa'), '222111');
    // The last group adds 6 / 7² to the squared shares of the first fold, and 3 / 4² to those of the second.
    assert.equal(foldsOf('aaaaaa', 'bbb', 'ab'), '11111122211');
  }
});

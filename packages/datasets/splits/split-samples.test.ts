import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { test } from 'node:test';
import { fc } from '../../../test/support/fast-check.ts';
import type { ListedSample } from '../sample-list.ts';
import { type Fractions, splitSamples } from './split-samples.ts';

const fractions = { train: 0.8, validation: 0.1, test: 0.1 };

/** Splits by id. */
function setsOf(samples: readonly ListedSample[], shares: Fractions) {
  const sets = splitSamples(samples, shares);
  return new Map(samples.map(({ id }, index) => [id, sets[index]]));
}

test('a stratified split divides each class by the configured train, validation and test fractions', () => {
  const samples = ['a', 'b'].flatMap((label) =>
    Array.from({ length: 100 }, (_, i) => ({ id: `${label}/${i}`, file: '', label })),
  );
  const sets = setsOf(samples, fractions);
  for (const label of ['a', 'b']) {
    const counts = { train: 0, validation: 0, test: 0 };
    for (const { id } of samples.filter((sample) => sample.label === label)) counts[sets.get(id) ?? 'test'] += 1;
    assert.deepEqual(counts, { train: 80, validation: 10, test: 10 });
  }
});

test('samples of one group are assigned to the same split, in any input order', () => {
  const sample = fc.record({ group: fc.constantFrom('p', 'q', 'r', 's', 't'), label: fc.constantFrom('a', 'b') });
  fc.assert(
    fc.property(fc.array(sample, { minLength: 1, maxLength: 60 }), (drawn) => {
      const samples = drawn.map((fields, i) => ({ id: `${i}`, file: '', ...fields }));
      const sets = setsOf(samples, fractions);
      for (const { id, group } of samples) {
        const mates = samples.filter((mate) => mate.group === group);
        assert.ok(mates.every((mate) => sets.get(mate.id) === sets.get(id)));
      }
      assert.deepEqual(setsOf([...samples].reverse(), fractions), sets);
    }),
  );
});

test('every class gets a training sample, even a class with a single sample', () => {
  for (const perClass of [1, 2, 3, 4, 5, 9]) {
    const samples = ['a', 'b', 'c'].flatMap((label) =>
      Array.from({ length: perClass }, (_, i) => ({ id: `${label}/${i}`, file: '', label })),
    );
    const sets = setsOf(samples, fractions);
    assert.equal(sets.size, samples.length);
    for (const label of ['a', 'b', 'c'])
      assert.ok(samples.some((sample) => sample.label === label && sets.get(sample.id) === 'train'));
  }
});

test("a class's sample count in each split is within one sample of the configured fraction", () => {
  fc.assert(
    fc.property(fc.integer({ min: 8, max: 300 }), (count) => {
      const samples = Array.from({ length: count }, (_, i) => ({ id: `${i}`, file: '', label: 'a' }));
      const sets = [...setsOf(samples, fractions).values()];
      for (const set of ['train', 'validation', 'test'] as const) {
        const found = sets.filter((one) => one === set).length;
        assert.ok(Math.abs(found - count * fractions[set]) < 1, `${set}: ${found} of ${count}`);
      }
    }),
  );
});

test('the splits approximate their configured sizes even if every class has only a few samples', () => {
  for (const [classes, perClass, expected] of [
    [100, 7, [560, 70, 70]],
    [100, 5, [400, 50, 50]],
    [10, 2, [16, 2, 2]],
    [8, 2, [12, 2, 2]],
    [2, 2, [2, 1, 1]],
    [1, 3, [1, 1, 1]],
    // Large enough: class by class.
    [100, 10, [800, 100, 100]],
  ] as const) {
    const samples = Array.from({ length: classes * perClass }, (_, i) => ({
      id: `${i}`,
      file: '',
      label: `${i % classes}`,
    }));
    const sets = setsOf(samples, fractions);
    const found = (['train', 'validation', 'test'] as const).map(
      (set) => samples.filter(({ id }) => sets.get(id) === set).length,
    );
    assert.deepEqual(found, expected, `${classes} classes of ${perClass}`);
    const learnt = new Set(samples.filter(({ id }) => sets.get(id) === 'train').map(({ label }) => label));
    assert.equal(learnt.size, classes);
    assert.deepEqual(setsOf(samples.toReversed(), fractions), sets);
  }
});

test('no split is left empty even if the dataset has only four or five groups', () => {
  const samples = Array.from({ length: 50 }, (_, i) => ({ id: `${i}`, file: '', label: 'a', group: `${i % 5}` }));
  assert.equal(new Set(setsOf(samples, fractions).values()).size, 3);
  assert.equal(
    new Set(
      splitSamples(
        samples.filter(({ group }) => group !== '4'),
        fractions,
      ),
    ).size,
    3,
  );
});

test('splitting 100,000 samples of one class takes at most a few seconds', () => {
  const samples = Array.from({ length: 100_000 }, (_, i) => ({ id: `${i}`, file: '', label: 'a' }));
  const before = process.cpuUsage();
  setsOf(samples, fractions);
  assert.ok(process.cpuUsage(before).user < 8e6, 'microseconds of a processor, which may have others to serve');
});

test('hash-based splitting keeps each sample in its split when others are added or removed', () => {
  const stable = { ...fractions, isStable: true } as const;
  const all = Array.from({ length: 3000 }, (_, i) => ({
    id: `${i}`,
    file: '',
    label: `${i % 7}`,
    ...(i % 3 === 0 && { group: `${i % 200}` }),
  }));
  const sets = setsOf(all, stable);
  for (const [id, set] of setsOf(all.slice(500, 1700), stable)) assert.equal(set, sets.get(id));
  assert.equal(sets.get('3'), sets.get('603'));
  for (const set of ['validation', 'test']) {
    const count = [...sets.values()].filter((one) => one === set).length;
    assert.ok(count > 240 && count < 360, `${set}: ${count}`);
  }
});

test('hash-based splitting assigns a sample by its group name, or by its ID if it has no group', () => {
  const setOf = (name: string): string => {
    const [first = 0] = createHash('sha256').update(name).digest();
    return first < 128 ? 'train' : first < 224 ? 'validation' : 'test';
  };
  const samples = Array.from({ length: 40 }, (_, i) => ({
    id: `${i}`,
    label: 'a',
    ...(i % 2 === 1 && { group: `g${i}` }),
  }));
  assert.deepEqual(
    splitSamples(samples, { train: 4, validation: 3, test: 1, isStable: true }),
    samples.map(({ id, group }) => setOf(group ? `group ${group}` : `sample ${id}`)),
  );
});

test('a far too small test set is not filled from the one common class', () => {
  const samples = Array.from({ length: 17 }, (_, i) => ({ id: `${i}`, label: i < 8 ? 'usual' : `${i}` }));
  const sets = splitSamples(samples, { train: 6, validation: 1, test: 1 });
  assert.equal(sets.filter((set) => set === 'test').length, 1);
});

/** How many samples of each class a split gets, of classes with so many samples. */
function countsIn(set: string, sizes: readonly number[], shares: Fractions): number[] {
  const samples = sizes.flatMap((length, label) =>
    Array.from({ length }, (_, i) => ({ id: `${label}/${i}`, label: `${label}` })),
  );
  const sets = splitSamples(samples, shares);
  return sizes.map((_, label) => samples.filter((one, i) => one.label === `${label}` && sets[i] === set).length);
}

test('a stratified split includes even a rare class in the validation set', () => {
  const shares = { train: 0.8, validation: 0.2, test: 0 };
  assert.deepEqual(countsIn('validation', [90, 10], shares), [18, 2]);
  assert.equal(countsIn('validation', [90, 2], shares)[1], 1);
});

test('a stratified split does not enlarge a small test set to fit in every class', () => {
  assert.deepEqual(countsIn('test', [31, 3, 3, 3], { train: 0.65, validation: 0.3, test: 0.05 }), [2, 0, 0, 0]);
});

test('split sizes are rounded so that they add up to the number of samples', () => {
  const counts = ['train', 'validation', 'test'].flatMap((set) =>
    countsIn(set, [10], { train: 11, validation: 4, test: 5 }),
  );
  assert.deepEqual(counts, [5, 2, 3]);
});

test('common classes keep their share of the held-out samples, however many rare classes there are', () => {
  for (const rareClasses of [40, 400]) {
    const labels = [...new Array(30).fill('common'), ...Array.from({ length: 2 * rareClasses }, (_, i) => `${i >> 1}`)];
    const sets = splitSamples(
      labels.map((label, i) => ({ id: `${i}`, label })),
      fractions,
    );
    const counts = (some: readonly string[]) =>
      ['validation', 'test'].map((set) => some.filter((one) => one === set).length);
    assert.deepEqual([...counts(sets.slice(0, 30)), ...counts(sets)], [3, 3, labels.length / 10, labels.length / 10]);
  }
});

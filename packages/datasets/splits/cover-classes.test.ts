import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type SplitName, splitNames } from '@thaw/common/data/manifest.ts';
import { keyedStream } from '@thaw/common/random/stream.ts';
import { coverClasses, coverTrainingClasses } from './cover-classes.ts';
import { splitSamples } from './split-samples.ts';

const fractions = { train: 0.8, validation: 0.1, test: 0.1 };

/** Clips of nine actions in 45 recordings of two to five clips; the later an action, the rarer. */
function clipsOf(seed: number) {
  const stream = keyedStream(seed, 'initialise', 'clips');
  return Array.from({ length: 45 }, (_, film) =>
    Array.from({ length: 2 + Math.floor(4 * stream.uniform()) }, (_, i) => {
      return { id: `${film}-${i}`, label: `action ${Math.floor(9 * stream.uniform() ** 2)}`, group: `${film}` };
    }),
  ).flat();
}

test('every class with at least three groups appears in each split, even if groups mix classes', () => {
  for (let seed = 0; seed < 20; seed++) {
    const clips = clipsOf(seed);
    const lacking = (sets: readonly string[]): string[] =>
      [...new Set(clips.map(({ label }) => label))].flatMap((label) => {
        const indices = [...clips.keys()].filter((index) => clips[index]?.label === label);
        if (new Set(indices.map((index) => clips[index]?.group)).size < 3) return [];
        return splitNames
          .filter((set) => !indices.some((index) => sets[index] === set))
          .map((set) => `${label}: ${set}`);
      });
    const sets = splitSamples(clips, fractions);
    assert.deepEqual(lacking(sets), [], `seed ${seed}`);
    assert.ok(sets.filter((set) => set === 'train').length > 0.65 * clips.length, `seed ${seed}`);
  }
});

test('a rare class with four samples appears in all three splits', () => {
  const labels = [...Array.from({ length: 150 }, (_, i) => `${i % 3}`), 'rare', 'rare', 'rare', 'rare'];
  const samples = labels.map((label, i) => ({ id: `${i}`, label }));
  const sets = splitSamples(samples, fractions);
  assert.equal(new Set(sets.filter((_, index) => labels[index] === 'rare')).size, 3);
});

/** Groups written as `train:ab:5` for five samples in the training set with the classes a and b; one sample by default. */
function groupsOf(written: string) {
  const groups = written.split(' ').map((group) => group.split(':') as [SplitName, string, string?]);
  const classesOf = (group: number): string => groups[group]?.[1] ?? '';
  return {
    sets: groups.map(([set]) => set),
    order: Uint32Array.from(groups.keys()),
    sizes: groups.map(([, , size = 1]) => Number(size)),
    classesOf,
  };
}

for (const [what, before, after] of [
  ['swaps a redundant group for a group with a missing class', 'train:ab train:a test:c', 'train test train'],
  ['keeps all groups that it needs', 'train:a train:b validation:c', 'train train train'],
  [
    'takes only one group of a missing class, and gives one group in return',
    'train:a train:a train:a test:b validation:b',
    'test train train train validation',
  ],
  ['never gives up the last group of a class', 'train:a train:a test:b validation:c', 'test train train train'],
  ['gives only its own groups in return', 'test:a train:a train:a validation:b', 'test validation train train'],
  ['takes no group if it already has every class', 'train:ab train:a test:b', 'train train test'],
] as const) {
  test(`when sample groups are swapped to get every class into training, the training set ${what}`, () => {
    const { sets, ...groups } = groupsOf(before);
    coverTrainingClasses(sets, groups);
    assert.equal(sets.join(' '), after);
  });
}

test('a validation set that lacks a class gets it by swapping samples with the training set', () => {
  const { sets, ...groups } = groupsOf('train:a train:b train:b validation:a validation:a train:c');
  coverClasses(sets, groups, { train: 4, validation: 2, test: 0 });
  assert.equal(sets.join(' '), 'train validation train train validation train');
});

test('rebalancing the splits never removes the last samples of a class from the training set', () => {
  const { sets, ...groups } = groupsOf('train:ab train:ac validation:d');
  coverClasses(sets, groups, { train: 2, validation: 1, test: 0 });
  assert.equal(sets.join(' '), 'train train validation');
});

for (const [what, before, [train, validation, tested], after] of [
  [
    'a class with fewer groups than splits is not moved',
    'train:a train:a train:b train:b train:b',
    [3, 1, 1],
    'train train validation test train',
  ],
  ['a split takes the group that fits its size', 'train:a:5 train:a:2 train:a', [6, 2, 0], 'train validation train'],
  [
    'groups are assigned for the rarest class first',
    'train:xy train:xd train:ay train:a train:a',
    [3, 2, 0],
    'validation train train validation train',
  ],
  [
    'validation may lose a class if the test set gains that class and another',
    'train:acd validation:ac validation:ad',
    [1, 1, 1],
    'train test validation',
  ],
  [
    'an oversized split keeps a group if removing it would miss the target size by more',
    'train:a:4 train:b train:b validation:a:4 validation:a:4',
    [6, 8, 0],
    'train validation train validation validation',
  ],
] as const) {
  test(what, () => {
    const { sets, ...groups } = groupsOf(before);
    coverClasses(sets, groups, { train, validation, test: tested });
    assert.equal(sets.join(' '), after);
  });
}

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { SplitName } from '@thaw/common/data/manifest.ts';
import { SampleList } from '../sample-list.ts';
import { emptySet, requireClasses, requireNoErrors, requireSamples, requireTrainSamples } from './class-checks.ts';

const listed = (...samples: readonly (readonly [id: string, label: string, group?: string])[]): SampleList =>
  new SampleList(
    '/data',
    samples.map(([id, label, group]) => ({ id, file: `/data/${id}`, label, ...(group !== undefined && { group }) })),
  );

test('one class is refused, and a folder of classes inside of it is proposed', () => {
  requireClasses(['a', 'b'], listed(), '/data');
  const one = { message: 'spec.data.source: /data has one class only ("all"); expected two or more' };
  assert.throws(() => requireClasses(['all'], listed(['all/1.png', 'all'], ['all/2.png', 'all']), '/data'), one);
  // One folder inside is no pair of classes, and neither are folders beside files.
  assert.throws(() => requireClasses(['all'], listed(['all/x/1.png', 'all'], ['all/x/2.png', 'all']), '/data'), one);
  assert.throws(() => requireClasses(['all'], listed(['all/x/1.png', 'all'], ['all/2.png', 'all']), '/data'), one);
  assert.throws(
    () => requireClasses(['all'], listed(['a/x/all/1.png', 'all'], ['a/y/all/1.png', 'all']), '/data'),
    one,
  );
  assert.throws(() => requireClasses(['all'], listed(['all/x/1.png', 'all'], ['all/y/1.png', 'all']), '/data'), {
    message: `${one.message}, as in "file:/data/all"`,
  });
});

test("a spreadsheet's error is no class in a list, and may be a folder's name", () => {
  const samples = listed(['1', 'cat'], ['2', '#N/A']);
  requireNoErrors(samples);
  samples.lists.push({
    file: '/data/list.csv',
    lines: { length: 0, at: () => 0, [Symbol.iterator]: () => [][Symbol.iterator]() },
  });
  assert.throws(() => requireNoErrors(samples), /found the label "#N\/A", an error of a spreadsheet; expected a class/);
});

test('the first set without samples is named, with what it was to have', () => {
  assert.equal(emptySet(['test', 'train', 'validation']), undefined);
  assert.equal(emptySet(['train', 'test']), 'validation');
  const samples = listed(['1', 'a', 'g'], ['2', 'a', 'g'], ['3', 'b', 'h']);
  const sets: SplitName[] = ['train', 'train', 'validation'];
  const byHash = { kind: 'hash', train: 0.8, validation: 0.15, test: 0.05 } as const;
  assert.throws(() => requireSamples(samples, { sets, split: byHash, dividedBy: 'fractions' }), {
    message: 'spec.data.split.test: the test set is empty (0.05 of 3 samples in 2 groups); every set needs samples',
  });
  assert.throws(
    () => requireSamples(listed(['1', 'a', 'g'], ['2', 'b']), { sets, split: byHash, dividedBy: 'fractions' }),
    /0\.05 of 2 samples\)/,
  );
  assert.throws(
    () => requireSamples(samples, { sets, split: byHash, dividedBy: 'column' }),
    /the column "split" names no test sample; .* 3 samples divided by their hash/,
  );
});

test('each class needs a training sample, and five of those without one are named', () => {
  const samples = listed(...['g', 'f', 'e', 'd', 'c', 'b', 'a'].map((label) => [label, label] as const));
  const sets: SplitName[] = ['train', 'test', 'test', 'validation', 'test', 'test', 'test'];
  assert.throws(() => requireTrainSamples(samples, sets), /no training sample of a, b, c, d, e and 1 more; expected/);
  sets[6] = 'train';
  assert.throws(() => requireTrainSamples(samples, sets), /no training sample of b, c, d, e, f; expected/);
  requireTrainSamples(
    samples,
    sets.map(() => 'train'),
  );
});

test('an empty set is named by its folder, and in a job that repeats it is said that hashes decide', () => {
  const [samples, sets] = [listed(['1', 'a'], ['2', 'b']), ['train', 'test'] as const];
  const folders = { kind: 'explicit', train: 'learn', validation: 'check', test: 'exam' } as const;
  assert.throws(() => requireSamples(samples, { sets, split: folders, dividedBy: 'folders' }), {
    message: 'spec.data.split.validation: the validation set is empty (check); every set needs samples',
  });
  const stable = { kind: 'hash', train: 0.7, validation: 0.2, test: 0.1, isStable: true } as const;
  assert.throws(
    () => requireSamples(samples, { sets, split: stable, dividedBy: 'fractions' }),
    /\(0\.2 of 2 samples\); every set needs samples: in a job that repeats their hashes decide/,
  );
});

test('classes that validation or test lack are warned of, each with what follows from it', () => {
  const samples = listed(...[...'ababab'].map((label, i) => [`${i}`, label] as const));
  const warnings = (...others: SplitName[]) => requireTrainSamples(samples, ['train', 'train', ...others]);
  assert.deepEqual(warnings('validation', 'validation', 'test', 'test'), []);
  assert.deepEqual(warnings('validation', 'train', 'train', 'test'), [
    'no validation sample shows b: the best epoch is chosen without looking at that',
    'no test sample shows a: the test says nothing about that',
  ]);
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { SplitName } from '@thaw/common/data/manifest.ts';
import { SampleList } from '../sample-list.ts';
import { assertMessages } from '../testing/assert-messages.ts';
import { requireClasses, requireSamples, requireTrainSamples } from './class-checks.ts';

const listed = (...samples: readonly (readonly [id: string, label: string, group?: string])[]): SampleList =>
  new SampleList(
    '/data',
    samples.map(([id, label, group]) => ({ id, file: `/data/${id}`, label, ...(group !== undefined && { group }) })),
  );

test('a dataset with a single class is rejected, with a hint if the class folders are nested deeper', () => {
  requireClasses(['a', 'b'], listed(), '/data');
  const one = { message: /^spec\.data\.source: \/data .*one class \("all"\); .*or more$/ };
  assert.throws(() => requireClasses(['all'], listed(['all/1.png', 'all'], ['all/2.png', 'all']), '/data'), one);
  // Neither a single subfolder nor subfolders next to files suggest nested classes.
  assert.throws(() => requireClasses(['all'], listed(['all/x/1.png', 'all'], ['all/x/2.png', 'all']), '/data'), one);
  assert.throws(() => requireClasses(['all'], listed(['all/x/1.png', 'all'], ['all/2.png', 'all']), '/data'), one);
  assert.throws(
    () => requireClasses(['all'], listed(['a/x/all/1.png', 'all'], ['a/y/all/1.png', 'all']), '/data'),
    one,
  );
  assert.throws(() => requireClasses(['all'], listed(['all/x/1.png', 'all'], ['all/y/1.png', 'all']), '/data'), {
    message: /one class \("all"\).*"file:\/data\/all"$/,
  });
});

test('the error for an empty split states the split fraction and the number of samples', () => {
  const samples = listed(['1', 'a', 'g'], ['2', 'a', 'g'], ['3', 'b', 'h']);
  const sets: SplitName[] = ['train', 'train', 'validation'];
  const byHash = { kind: 'hash', train: 0.8, validation: 0.15, test: 0.05 } as const;
  assert.throws(() => requireSamples(samples, { sets, split: byHash, dividedBy: 'fractions' }), {
    message: /^spec\.data\.split\.test: .*empty \(0\.05 of 3 samples in 2 groups\); [^;]*$/,
  });
  assert.throws(
    () => requireSamples(listed(['1', 'a', 'g'], ['2', 'b']), { sets, split: byHash, dividedBy: 'fractions' }),
    /0\.05 of 2 samples\)/,
  );
  assert.throws(
    () => requireSamples(samples, { sets, split: byHash, dividedBy: 'column' }),
    /splits have no test sample; .* 3 samples/,
  );
});

test('each class needs a training sample, and the error lists up to five classes without one', () => {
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

test('the error for an empty validation set names the configured folder or split fraction', () => {
  const [samples, sets] = [listed(['1', 'a'], ['2', 'b']), ['train', 'test'] as const];
  const folders = { kind: 'explicit', train: 'learn', validation: 'check', test: 'exam' } as const;
  assert.throws(() => requireSamples(samples, { sets, split: folders, dividedBy: 'folders' }), {
    message: /^spec\.data\.split\.validation: .*empty \(check\); [^;]*$/,
  });
  const stable = { kind: 'hash', train: 0.7, validation: 0.2, test: 0.1, isStable: true } as const;
  assert.throws(
    () => requireSamples(samples, { sets, split: stable, dividedBy: 'fractions' }),
    /\(0\.2 of 2 samples\); .*repeating job/,
  );
});

test('a class that is absent from the validation or test set causes a warning that explains the effect', () => {
  const samples = listed(...[...'ababab'].map((label, i) => [`${i}`, label] as const));
  const warnings = (...others: SplitName[]) => requireTrainSamples(samples, ['train', 'train', ...others]);
  assert.deepEqual(warnings('validation', 'validation', 'test', 'test'), []);
  assertMessages(warnings('validation', 'train', 'train', 'test'), [
    /^no validation sample has b: .*best epoch/,
    /^no test sample has a: .*metrics/,
  ]);
});

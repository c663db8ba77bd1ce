import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { type SplitName, splitNames } from '@thaw/common/data/manifest.ts';
import { indexFiles } from '../testing/index-files.ts';

const [byPerson, byTake] = [
  (person: number): SplitName => (person < 16 ? 'train' : person < 18 ? 'validation' : 'test'),
  (_: number, take: number): SplitName => (take < 3 ? 'train' : take < 4 ? 'validation' : 'test'),
];

/** Two classes of 20 people with five images each. */
function filesOf(setOf: (person: number, take: number) => SplitName): Record<string, string> {
  return Object.fromEntries(
    Array.from({ length: 200 }, (_, i) => {
      const [label, person, take] = [i % 2, (i >> 1) % 20, Math.floor(i / 40)];
      return [`${setOf(person, take)}/class${label}/person${person}_${take}.png`, `${i}`];
    }),
  );
}

async function indexed(context: TestContext, files: Record<string, string>, split: object = {}) {
  const { manifest, counts, reading } = await indexFiles(context, 'imageClassification', files, { split });
  const people = splitNames.flatMap((set) => [
    ...new Set(Array.from(manifest.sets[set].ids, (id) => /person\d+/.exec(id)?.[0])),
  ]);
  return { counts, reading, leaks: new Set(people).size < people.length, tested: [...manifest.sets.test.ids] };
}

const isGiven = (id: string): boolean => id.startsWith('test/');

test('splits without leakage stay as they are', async (context) => {
  assert.deepEqual((await indexed(context, filesOf(byPerson))).counts, [160, 20, 20]);
});

test('a test set stays whole if few training samples are related to it', async (context) => {
  const files = filesOf((person, take) => (person === 19 && take === 0 ? 'train' : byPerson(person)));
  const copy = { 'train/class0/person0_copy.png': files['test/class0/person18_0.png'] as string };
  const { counts, tested, leaks, reading } = await indexed(context, { ...files, ...copy });
  assert.deepEqual([counts, tested.every(isGiven), leaks], [[160, 20, 18], true, false]);
  assert.match(reading.splits ?? '', /9 of 18 test samples .*leaving out 3 samples/);
});

test('a dataset is split again by group if its test set would cost many training samples', async (context) => {
  const { counts, leaks, reading } = await indexed(context, filesOf(byTake));
  assert.deepEqual([counts, leaks, reading.leaked], [[160, 20, 20], false, undefined]);
  assert.match(reading.splits ?? '', /^replacing .*40 of 40 test samples/);
});

test('a validation set that leaks is replaced without changing the test set', async (context) => {
  const files = filesOf((person, take) => (person >= 18 ? 'test' : take === 0 ? 'validation' : 'train'));
  const { counts, tested, leaks } = await indexed(context, files);
  assert.deepEqual([counts, tested.every(isGiven), leaks], [[160, 20, 20], true, false]);
});

test('an official split is kept, and its leakage is counted', async (context) => {
  const { counts, reading } = await indexed(context, filesOf(byTake), { official: true });
  assert.deepEqual([counts, reading.leaked], [[120, 40, 40], 40]);
  assert.equal((await indexed(context, filesOf(byPerson), { official: true })).reading.leaked, undefined);
});

test('fractions and folds replace split folders', async (context) => {
  const folders = Object.fromEntries(splitNames.map((set) => [set, `file:data/${set}`]));
  for (const given of [{}, { folders }]) {
    const fractions = await indexed(context, filesOf(byPerson), { ...given, train: 0.5, validation: 0.25, test: 0.25 });
    assert.deepEqual([fractions.counts, fractions.leaks], [[100, 50, 50], false]);
    const fold = await indexed(context, filesOf(byTake), { ...given, fold: '1/2' });
    assert.deepEqual([fold.tested.length, fold.leaks], [100, false]);
  }
});

test('a dataset that cannot be split without leakage is refused', async (context) => {
  const files = Object.keys(filesOf(byTake)).filter((name) => /person[01]_/.test(name));
  const named = Object.fromEntries(files.map((name, i) => [name.replace('person', 'take'), `${i % 2}`]));
  await assert.rejects(indexed(context, named), { code: 'DataInvalid', message: /data\.split\.official.*copies/ });
});

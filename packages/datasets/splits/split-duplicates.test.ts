import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { parseJobFile } from '@thaw/job/parse.ts';
import { imageModality } from '@thaw/tasks/modalities/images/images.ts';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { dataSpecOf } from '../data-spec.ts';
import { indexDataset } from '../index-dataset.ts';
import { type ListedSample, SampleList } from '../sample-list.ts';
import { assignSplits } from './assign-splits.ts';

const samples = Array.from({ length: 120 }, (_, i): ListedSample => ({ id: `${i}`, file: `/${i}`, label: `${i % 2}` }));
/** Samples i and i + 60 are equal. */
const pairs = new Map(samples.map(({ id }, i) => [id, `${i % 60}`]));

function splitOf(all: readonly ListedSample[], changes: object, duplicates?: Map<string, string>) {
  const split = { kind: 'hash', train: 0.8, validation: 0.1, test: 0.1, ...changes } as const;
  return assignSplits(new SampleList('/', all), { split, of: imageModality, duplicates }).sets;
}

test('exact duplicates are assigned to the same split under every splitting method', () => {
  const stable = { train: 0.4, validation: 0.3, test: 0.3, isStable: true };
  for (const [all, changes] of [
    [samples, {}],
    [samples.map((one, i) => ({ ...one, group: `${i >> 1}` })), { group: 'patient' }],
    [samples, stable],
    [samples, { fold: { number: 2, of: 3 } }],
    [samples.map((one, i): ListedSample => ({ ...one, set: i % 60 < 6 ? 'test' : 'train' })), {}],
  ] as const) {
    const [plain, sets] = [splitOf(all, changes), splitOf(all, changes, pairs)];
    assert.notDeepEqual(plain.slice(0, 60), plain.slice(60));
    assert.deepEqual(sets.slice(0, 60), sets.slice(60));
    assert.equal(new Set(sets).size, 3);
    assert.deepEqual(splitOf(all.toReversed(), changes, pairs).toReversed(), sets);
    if ('group' in changes) assert.ok(sets.every((set, i) => set === sets[i ^ 1]));
    if (changes === stable) assert.ok(plain.every((set, i) => set !== 'train' || sets[i] === 'train'));
  }
});

test('cross-validation tests each sample exactly once, even if the dataset has duplicates', () => {
  const folds = [1, 2, 3].map((number) => splitOf(samples, { fold: { number, of: 3 } }, pairs));
  assert.ok(samples.every((_, i) => folds.filter((sets) => sets[i] === 'test').length === 1));
});

test('deduplicating the splits moves no sample if no duplicate crosses a split boundary', () => {
  const plain = splitOf(samples, {});
  const together = samples.filter((_, i) => plain[i] === 'test').map(({ id }) => [id, 'same'] as const);
  assert.deepEqual(splitOf(samples, {}, new Map(together)), plain);
});

test('copies that are too many for one split are left out of validation and the test', () => {
  const trained = splitOf(samples, {}).map((set) => (set === 'train' ? set : null));
  assert.deepEqual(splitOf(samples, {}, new Map(samples.map(({ id, label }) => [id, label]))), trained);
});

test('identical texts in a CSV file are assigned to the same split by default', async (context) => {
  const folder = await temporaryFolder(context);
  const rows = samples.map(({ label }, i) => `text number ${i % 60},${label}`);
  await writeFile(path.join(folder, 'a.csv'), ['text,label', ...rows].join('\n'));
  const job = {
    apiVersion: 'thaw.dev/v1alpha1',
    kind: 'FineTuneJob',
    metadata: { name: 'a' },
    spec: { task: 'textClassification', model: { source: 'hf:a/b' }, data: { source: 'file:a.csv' } },
  };
  const index = async (set: string[]) => {
    const spec = dataSpecOf(parseJobFile(JSON.stringify(job), 'job.yaml', set).job.spec);
    const { manifest } = await indexDataset(spec, { baseDirectory: folder, cacheDirectory: `${folder}/cache` });
    return Object.values(manifest.sets).reduce((sum, { contents }) => sum + new Set(contents).size, 0);
  };
  assert.equal(await index([]), 60);
});

test('a sample whose class is contradicted by its exact copies is neither validated nor tested', async (context) => {
  const folder = await temporaryFolder(context);
  const splitAt = (i: number) => ['train', 'train', 'val', 'test'][(i >> 1) % 4];
  const rows = [
    ...samples.map(({ label }, i) => `text number ${i},${label},${splitAt(i)}`),
    ...['tied,0,train', 'tied,1,test', 'tied too,0,val', 'tied too,1,val'],
    ...['outvoted,0,test', 'outvoted,0,test', 'outvoted,1,test', 'trained,0,train', 'trained,1,train'],
  ];
  const sizesWith = async (split: object, more: readonly string[] = []) => {
    await writeFile(path.join(folder, 'a.csv'), ['text,label,split', ...rows, ...more].join('\n'));
    const data = { source: 'file:a.csv', ...split };
    const job = JSON.stringify({ task: 'textClassification', model: 'hf:a/b', data });
    const spec = dataSpecOf(parseJobFile(job, 'job.yaml').job.spec);
    const { sets } = (await indexDataset(spec, { baseDirectory: folder, cacheDirectory: `${folder}/cache` })).manifest;
    return [sets.train, sets.validation, sets.test].map(({ ids }) => ids.length);
  };
  assert.deepEqual(await sizesWith({}), [62, 30, 32]);
  assert.deepEqual(await sizesWith({ split: { official: true } }), [63, 32, 34]);
  const ambiguous = [...'abc'].flatMap((text) => [`${text},0,test`, `${text},1,test`]);
  assert.deepEqual(await sizesWith({}, ambiguous), [62, 32, 40], 'many contradictions stay in the score');
});

import assert from 'node:assert/strict';
import path from 'node:path';
import { test } from 'node:test';
import { imageModality } from '@thaw/tasks/modalities/images/images.ts';
import { folderWith } from '../../../../test/support/fixtures/temporary-folder.ts';
import { listSamplesAt } from '../../list-samples.ts';
import { indexFiles } from '../../testing/index-files.ts';
import { csv, guessFiles, labelsByFile, mediaFiles, range } from '../../testing/media-files.ts';
import { DataPath } from '../data-path.ts';
import { findData } from '../formats.ts';

const ids = range(40);
const animal = (i: number): string => (i % 2 ? 'dog' : 'cat');
const side = (i: number): string => (i % 4 < 2 ? 'left' : 'right');
const inFolders = mediaFiles(ids.map((i) => `${animal(i)}/p${i}.jpg`));
const flat = mediaFiles(ids.map((i) => `images/${i}.jpg`));

for (const [what, header, rowOf, classes] of [
  ['repeats the class folders', 'file,label', (i: number) => [`p${i}.jpg`, i % 2], ['cat', 'dog']],
  ['has no column named like a label', 'file,side', (i: number) => [`p${i}.jpg`, side(i)], ['cat', 'dog']],
  ['has other labels for all files', 'file,label', (i: number) => [`p${i}.jpg`, side(i)], ['left', 'right']],
] as const) {
  test(`the classes are ${classes.join(' and ')} if a CSV file next to cat/ and dog/ folders ${what}`, async (context) => {
    const files = { ...inFolders, 'notes.csv': csv(header, ids.map(rowOf)) };
    assert.deepEqual((await indexFiles(context, 'imageClassification', files)).manifest.classes, classes);
  });
}

test('a job can take its labels from a CSV file instead of class folders by setting data.columns.label', async (context) => {
  const files = {
    ...inFolders,
    'notes.csv': csv(
      'file,side',
      ids.map((i) => [`p${i}`, side(i)]),
    ),
  };
  assert.match((await guessFiles(context, files)).doubt ?? '', /notes\.csv.*data\.columns/);
  const { manifest } = await indexFiles(context, 'imageClassification', files, { columns: { label: 'side' } });
  assert.deepEqual(manifest.classes, ['left', 'right']);
});

test('table rows are matched to numbered images by the ID column, not by the index column', async (context) => {
  const files = {
    ...flat,
    'all.csv': csv(
      'index,shot_id,label',
      ids.map((i) => [i, 39 - i, animal(i)]),
    ),
  };
  assert.equal(labelsByFile((await indexFiles(context, 'imageClassification', files)).manifest)['images/0.jpg'], 'dog');
});

const coded = (first: number) => ({
  ...flat,
  'all.csv': csv(
    'id,label',
    ids.map((i) => [i, first + (i % 2)]),
  ),
});

for (const [what, first, name, text, classes] of [
  ['one name per line, for 0-based labels,', 0, 'classes.txt', 'cat\ndog\n', ['cat', 'dog']],
  ['one name per line, for 1-based labels,', 1, 'classes.txt', 'cat\ndog\n', ['cat', 'dog']],
  ['an ambiguous first index', 1, 'classes.txt', 'cat\ndog\nfox\n', ['1', '2']],
  ['a JSON object', 3, 'label_map.json', '{"3": "cat", "4": "dog"}', ['cat', 'dog']],
  ['too few names', 0, 'classes.txt', '0 cat\n5 dog\n', ['0', '1']],
] as const) {
  test(`a class list with ${what} yields the classes ${classes.join(' and ')}`, async (context) => {
    const files = { ...coded(first), [name]: text };
    assert.deepEqual((await indexFiles(context, 'imageClassification', files)).manifest.classes, classes);
  });
}

test('numeric labels are converted to the names in classes.txt for a model trained with those names', async (context) => {
  const folder = await folderWith(context, { ...coded(0), 'classes.txt': 'cat\ndog\n' });
  const found = await findData(await DataPath.at(folder, 'DATA'), { of: imageModality });
  assert.ok([...(await found.files())].includes(path.join(folder, 'classes.txt')));
  const labelsFor = async (location: string, modelClasses?: string[]) =>
    (
      await listSamplesAt(path.join(folder, location), 'DATA', { of: imageModality, modelClasses })
    ).column.labels.join();
  assert.equal(await labelsFor('all.csv'), '0,1');
  assert.equal(await labelsFor('all.csv', ['cat', 'dog']), 'cat,dog');
  assert.equal(await labelsFor('.', ['0', '1']), '0,1');
});

test('multi-label tables with identical columns are merged into one dataset', async (context) => {
  const tableOf = (part: readonly number[]) =>
    csv(
      'id,sunny,wet',
      part.map((i) => [i, i % 2, Number(i % 3 === 0)]),
    );
  const files = { ...flat, 'north.csv': tableOf(ids.slice(0, 20)), 'south.csv': tableOf(ids.slice(20)) };
  const { counts } = await indexFiles(context, 'imageTagging', files);
  assert.equal(
    counts.reduce((sum, count) => sum + count),
    40,
  );
});

test('a class list next to a single list of samples is not read as the training set', async (context) => {
  const lines = ids.map((i) => `images/${i}.jpg ${i % 2}`).join('\n');
  for (const name of ['classes.txt', 'actions.txt']) {
    const files = { ...flat, 'test.txt': lines, [name]: 'cat\ndog\n' };
    assert.deepEqual((await indexFiles(context, 'imageClassification', files)).manifest.classes, ['cat', 'dog']);
  }
});

for (const [evidence, fileOf] of [
  ['folders', (i: number) => `all/${animal(i)}/p${i}.jpg`],
  ['file names', (i: number) => `all/${animal(i)}_${i}.jpg`],
] as const) {
  test(`a class list is rejected if the ${evidence} show that it counts from another number`, async (context) => {
    const files = {
      ...mediaFiles(ids.map(fileOf)),
      'all.txt': ids.map((i) => `${fileOf(i)} ${1 + (i % 2)}`).join('\n'),
    };
    const index = (list: string) => indexFiles(context, 'imageClassification', { ...files, 'classInd.txt': list });
    await assert.rejects(index('1 ant\n2 cat\n3 dog\n'), { code: 'DataInvalid', message: /classInd\.txt: .*"ant"/ });
    assert.deepEqual((await index('0 ant\n1 cat\n2 dog\n')).manifest.classes, ['cat', 'dog']);
  });
}

test('a headerless table whose IDs match no file is rejected for that reason', async (context) => {
  const files = {
    ...mediaFiles(ids.map((i) => `clips/take${i}_color.mp4`)),
    'labels.csv': ids.map((i) => `take${i},${i % 2}`).join('\n'),
  };
  await assert.rejects(indexFiles(context, 'videoClassification', files), {
    code: 'SourceNotFound',
    message: /40 are missing \(labels\.csv:take0, .*take0_color\.mp4/,
  });
});

const [cats, dogs] = [ids.filter((i) => i % 2 === 0), ids.filter((i) => i % 2 === 1)];
const catTable = csv(
  'image,fur,wet,leash',
  cats.map((i) => [`p${i}.jpg`, 1, 0, 0]),
);

for (const layout of ['labels/*.csv', '*/labels.csv']) {
  const filesWith = (dogTable: string) => ({
    ...inFolders,
    [layout.replace('*', 'cat')]: catTable,
    [layout.replace('*', 'dog')]: dogTable,
  });

  test(`the tables ${layout} are merged by column name, also with constant columns`, async (context) => {
    const table = csv(
      'image,leash,wet,fur',
      dogs.map((i) => [`p${i}.jpg`, 1, Number(i % 4 === 1), 0]),
    );
    const { counts, manifest } = await indexFiles(context, 'imageTagging', filesWith(table));
    assert.deepEqual([counts.reduce((sum, count) => sum + count), manifest.classes], [40, ['fur', 'leash', 'wet']]);
  });

  test(`the tables ${layout} are rejected if one lacks the column of a label`, async (context) => {
    const table = csv(
      'image,leash,wet',
      dogs.map((i) => [`p${i}.jpg`, 1, 1]),
    );
    await assert.rejects(indexFiles(context, 'imageTagging', filesWith(table)), {
      code: 'DataInvalid',
      message: /dog.*"fur"/,
    });
  });
}

test('a class whose listed files are missing is rejected within the limit for the dataset', async (context) => {
  const rows = [...ids.map((i) => [`images/${i}.jpg`, animal(i)]), ...range(3).map((i) => [`images/x${i}.jpg`, 'fox'])];
  const index = (data?: object) =>
    indexFiles(context, 'imageClassification', { ...flat, 'all.csv': csv('path,label', rows) }, data);
  await assert.rejects(index(), { code: 'SourceNotFound', message: /3 of 3 .*"fox"/ });
  assert.deepEqual((await index({ maxBadSamples: 1 })).manifest.classes, ['cat', 'dog']);
});

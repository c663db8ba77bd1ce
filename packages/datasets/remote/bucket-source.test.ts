import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { imageModality } from '@thaw/tasks/modalities/images/images.ts';
import { textModality } from '@thaw/tasks/modalities/texts/texts.ts';
import { tarFile } from '../../../test/support/fixtures/tar-file.ts';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { goldenFile } from '../../../test/support/golden.ts';
import type { StampedFiles } from '../digests/digest-files.ts';
import { findSamples, indexDataset } from '../index-dataset.ts';
import type { DataSpec } from '../list-samples.ts';
import type { IndexOptions } from '../locate-source.ts';
import { withAddresses } from '../storage/mounts.ts';
import { smallBucket } from './testing/small-bucket.ts';

const golden = goldenFile(import.meta.url);

const split = { kind: 'hash', train: 0.6, validation: 0.2, test: 0.2 } as const;

async function listed(
  context: TestContext,
  objects: Parameters<typeof smallBucket>[1],
  spec: Partial<DataSpec> = {},
  options: Partial<IndexOptions> = {},
) {
  const s3 = { endpoint: await smallBucket(context, objects) };
  const told: string[] = [];
  const directories = { baseDirectory: '/', cacheDirectory: await temporaryFolder(context) };
  const found = await findSamples(
    { source: 's3://data', split, of: imageModality, missingMax: 1, ...spec },
    { ...directories, s3, fetching: (what) => void told.push(what), ...options },
  );
  return {
    ...found,
    samples: found.listed,
    looked: (await found.filesOf()) as StampedFiles,
    told,
    lines: Array.from(found.listed, ({ id, label, set }) => [id, label, set].join(' ').trim()),
  };
}

test('class folders in a bucket are read completely from a paginated listing', async (context) => {
  const cats = Object.fromEntries([1, 2, 3, 4, 5].map((i) => [`cat/${i}.png`, 'x'.repeat(i)]));
  const others = {
    'cat/6.tga': '',
    'cat/.7.png': '',
    '.git/8.png': '',
    '.9.png': '',
    'notes.doc': '',
    'dog/deep/1.jpg': 'a dog',
  };
  const { lines, looked, warnings, told } = await listed(context, { ...cats, ...others });
  assert.deepEqual(lines, [...Object.keys(cats).map((id) => `${id} cat`), 'dog/deep/1.jpg dog']);
  assert.deepEqual([[...looked.bytes], told], [[1, 2, 3, 4, 5, 5], ['the listing of s3://data']]);
  assert.match(warnings.join(), /^not used: .*\.tga/);
});

test('train, val and test folders in a bucket define the splits', async (context) => {
  const inSets = ['test/cat/1.png', 'train/cat/2.png', 'train/dog/deep/3.png', 'val/dog/4.png'];
  const names = ['notes/a.tga', 'spare/cat/5.png', 'train/6.png', 'train/7.png', 'train/cat/8.tga', ...inSets];
  const objects = Object.fromEntries(names.map((name, i) => [name, 'x'.repeat(i)]));
  const { lines, looked, warnings } = await listed(context, objects);
  assert.deepEqual(lines, [
    'test/cat/1.png cat test',
    'train/cat/2.png cat train',
    'train/dog/deep/3.png dog train',
    'val/dog/4.png dog validation',
  ]);
  assert.deepEqual([[...looked.bytes], new Set(looked.stamps).size], [[5, 6, 7, 8], 4]);
  golden('split folders', warnings);
});

test('split folders in a bucket are rejected if the training split is missing or a class is empty', async (context) => {
  await assert.rejects(listed(context, { 'train/cat/1.png': '', 'train/dog/2.tga': '', 'test/cat/3.png': '' }), {
    message: /s3:\/\/data\/train: found no image in "dog" \(1 \.tga\); expected one folder per class/,
  });
  await assert.rejects(listed(context, { 'val/cat/1.png': '', 'test/cat/2.png': '' }), {
    message: /are splits.*source .*"s3:\/\/data\/test"/,
  });
});

test('a test/ folder next to the class folders in a bucket is read as the test set', async (context) => {
  const objects = { '0.png': '', 'cat/1.png': 'a', 'dog/2.png': 'bb', 'test/cat/3.png': 'ccc' };
  const { lines, looked } = await listed(context, objects);
  assert.deepEqual(lines, ['cat/1.png cat train', 'dog/2.png dog train', 'test/cat/3.png cat test']);
  assert.deepEqual([...looked.bytes], [1, 2, 3]);
});

const tar = tarFile({ 'a.jpg': 'picture', 'a.cls': '1' });

test('tars in the train/ and val/ folders of a bucket are assigned to those splits', async (context) => {
  const objects = {
    'train/0.tar': tar,
    'val/0.tar': tar,
    'old/0.tar': tar,
    'classes.txt': 'cat\ndog',
  };
  const { lines, told, remote } = await listed(context, objects);
  assert.deepEqual(lines, ['train/0.tar/a.jpg dog train', 'val/0.tar/a.jpg dog validation']);
  assert.deepEqual(told, ['the listing of s3://data', 's3://data/classes.txt']);
  const read = async (bytes: number) => String(await remote?.read({ path: 'val/0.tar', offset: 512, bytes }));
  assert.deepEqual([await read(7), await read(0)], ['picture', '']);
  assert.deepEqual((await listed(context, objects, { source: 's3://data/old/0.tar' })).lines, ['0.tar/a.jpg 1']);
  assert.deepEqual((await listed(context, objects, { labels: 'numbers' })).samples.labels, ['1']);
});

test('a source such as {a,b}.tar reads the named tars, and fails if one is missing', async (context) => {
  const objects = { 'a.tar': tar, 'b.tar': tar, 'c.tar': tar, 'classes.txt': 'cat\ndog' };
  const { lines } = await listed(context, objects, { source: 's3://data/{c,a}.tar' });
  assert.deepEqual(lines, ['a.tar/a.jpg dog', 'c.tar/a.jpg dog']);
  await assert.rejects(listed(context, objects, { source: 's3://data/{a,x,y}.tar' }), {
    code: 'SourceNotFound',
    message: /^spec\.data\.source: s3:\/\/data\/\{a,x,y\}\.tar: 2 of 3 .* x\.tar$/,
  });
});

test('a tar in a bucket is ignored if the bucket also has class folders with images', async (context) => {
  assert.deepEqual((await listed(context, { '0.tar': tar, 'a.png': '', 'cat/1.png': '' })).lines, ['cat/1.png cat']);
  const objects = { '0.tar': tarFile({ 'a.txt': 'Hello', 'a.cls': '1' }), 'classes.txt': 'spam\nham' };
  assert.deepEqual((await listed(context, objects, { of: textModality })).lines, ['0.tar/a.txt ham']);
});

test('a remote CSV file without a file extension can be read from S3 or over HTTP', async (context) => {
  const objects = { list: 'path,label\n1.png,cat', '1.png': 'a' };
  const address = `${await smallBucket(context, objects)}/data/list`;
  for (const spec of [{ source: 's3://data/list', format: 'csv' }, { source: address }] as const) {
    const { format, lines } = await listed(context, objects, spec);
    assert.deepEqual([format, lines], ['csv', ['1.png cat']]);
  }
});

test('class folders in a bucket can be split with the samples grouped by file path', async (context) => {
  const { lines } = await listed(context, { 'cat/1.png': '' }, { split: { ...split, group: 'path' } });
  assert.deepEqual(lines, ['cat/1.png cat']);
});

test('a dataset is rejected if one of its tars changes in the bucket during indexing', async (context) => {
  const endpoint = await smallBucket(
    context,
    { '0.tar': tarFile({ 'a.jpg': 'another', 'a.cls': '1' }) },
    { '0.tar': tar },
  );
  await assert.rejects(listed(context, {}, {}, { s3: { endpoint } }), {
    code: 'DataInvalid',
    message: /^s3:\/\/data\/0\.tar changed /,
  });
});

test('a missing sample file in a bucket does not shift the data or line numbers of later CSV rows', async (context) => {
  const objects = {
    'a.csv': 'path,label,farm\ngone.png,cat,x\n1.png,cat,y\nin/2.png,dog,z',
    '1.png': 'a',
    'in/2.png': 'bc',
  };
  const spec = { source: 's3://data/a.csv', split: { ...split, group: 'farm' } };
  const { samples, looked } = await listed(context, objects, spec);
  assert.deepEqual(
    [Array.from(samples, ({ group }) => group), [...looked.bytes]],
    [
      ['y', 'z'],
      [1, 2],
    ],
  );
  assert.deepEqual([samples.missing, withAddresses(samples.locationOf('dog'))], [['gone.png'], 's3://data/a.csv:4']);
});

const refusals: readonly (readonly [what: string, Record<string, string>, Partial<DataSpec>, code: string, RegExp])[] =
  [
    [
      'classes without samples',
      { 'cat/1.png': '', 'cow/.1.png': '', 'dog/1.tga': '' },
      {},
      'DataInvalid',
      /found no image in "cow", "dog" \(1 \.tga\); expected one folder/,
    ],
    [
      'six empty classes, of which five are listed',
      Object.fromEntries([...'abcdef'].map((name) => [`${name}/.keep`, ''])),
      {},
      'DataInvalid',
      /found no image in "a", "b", "c", "d", "e"; expected/,
    ],
    [
      'a class folder that contains only a hidden file',
      { 'train/cat/1.png': '', 'train/cow/.keep': '', 'train/.git/2.png': '', 'test/cat/3.png': '' },
      {},
      'DataInvalid',
      /s3:\/\/data\/train: found no image in "cow"; expected/,
    ],
    ['a bucket without folders', { '1.png': '' }, {}, 'DataInvalid', /found 1 entry and no folder; expected/],
    [
      'split folders without classes',
      { 'train/1.png': '', 'test/1.png': '' },
      {},
      'DataInvalid',
      /s3:\/\/data\/test: found 1 entry and no folder; expected one folder per class/,
    ],
    ['a compressed tar', { '0.tar.gz': '' }, {}, 'DataInvalid', /s3:\/\/data\/0\.tar\.gz; .*uncompressed/],
    [
      'the webdataset format without tars',
      { 'cat/1.png': '' },
      { format: 'webdataset' },
      'DataInvalid',
      /found webdataset for s3:\/\/data, which is a folder; expected imageFolder/,
    ],
    [
      'a group column on a folder source',
      { 'cat/1.png': '' },
      { split: { ...split, group: 'farm' } },
      'DataInvalid',
      /no columns; .*farm$/,
    ],
  ];

for (const [what, objects, spec, code, message] of refusals) {
  test(`reading a dataset from a bucket fails for ${what}`, (context) =>
    assert.rejects(listed(context, objects, spec), { code, message }));
}

test('class folders, box annotations and text datasets cannot be read over HTTP', async (context) => {
  const address = `${await smallBucket(context, { 'a.csv': 'text,label\nHello,ham' })}/data`;
  const directories = { baseDirectory: '/', cacheDirectory: await temporaryFolder(context) };
  for (const [spec, code, message] of [
    [{ source: address, format: 'imageFolder' }, 'JobInvalid', /cannot be listed; expected https:/],
    [
      { source: `${address}/a.json`, labels: 'boxes' },
      'NotSupported',
      /labels for this task cannot be read from a web server/,
    ],
    [{ source: `${address}/a.csv`, of: textModality }, 'NotSupported', /a\.csv contains inline texts/],
  ] as const)
    await assert.rejects(findSamples({ split, of: imageModality, ...spec }, directories), { code, message });
});

const names = ['cat', 'dog'].flatMap((label) => [1, 2, 3, 4, 5].map((i) => `${label}/${i}.png`));
const filesWith = (content: string) => Object.fromEntries(names.map((name) => [name, content + name]));
const list = ['path,label', ...names.map((name) => `${name},${name.slice(0, 3)}`)].join('\n');

for (const [what, source, objectsWith] of [
  ['folders', 's3://data', filesWith],
  ['a table', 's3://data/a.csv', (content: string) => ({ ...filesWith(content), 'a.csv': list })],
  ['tars', 's3://data', (content: string) => ({ '0.tar': tarFile(filesWith(content)) })],
] as const) {
  test(`the digest of a bucket with ${what} changes if a sample changes but keeps its size`, async (context) => {
    const directories = { baseDirectory: '/', cacheDirectory: await temporaryFolder(context) };
    const indexed = async (content: string) =>
      indexDataset(
        { source, split, of: imageModality },
        { ...directories, s3: { endpoint: await smallBucket(context, objectsWith(content)) } },
      );
    const [before, after] = [await indexed('old'), await indexed('new')];
    assert.notEqual(after.manifest.digest, before.manifest.digest);
    assert.deepEqual([after.warnings, after.remote?.hasEtags], [[], true]);
  });
}

test('replacing a tar in a bucket updates the dataset, even if the size is unchanged', async (context) => {
  const cacheDirectory = await temporaryFolder(context);
  for (const label of ['cat', 'dog']) {
    const endpoint = await smallBucket(context, { '0.tar': tarFile({ 'a.jpg': '', 'a.cls': '1', 'a.kind': label }) });
    const spec = { source: 's3://data', split, of: imageModality, columns: { label: 'kind' } };
    assert.deepEqual((await listed(context, {}, spec, { s3: { endpoint }, cacheDirectory })).samples.labels, [label]);
  }
});

test("a table on a web server is read with the job's column names and encoding", async (context) => {
  const lists = {
    'a.csv': Buffer.from('Bild,Art\n1.png,Käfer\n2.png,Käfer', 'latin1'),
    'b.csv': 'Bild,Art\n1.png,Café\n2.png,Cafe\u0301',
  };
  const address = `${await smallBucket(context, lists)}/data`;
  const spec = { split, of: imageModality, columns: { path: 'Bild', label: 'Art' } };
  const directories = { baseDirectory: '/', cacheDirectory: await temporaryFolder(context) };
  const latin = await findSamples({ ...spec, source: `${address}/a.csv`, encoding: 'windows-1252' }, directories);
  const twoWays = await findSamples({ ...spec, source: `${address}/b.csv` }, directories);
  assert.deepEqual([latin.listed.labels, twoWays.listed.labels], [['Käfer'], ['Café']]);
  const files = await latin.filesOf();
  assert.ok('stamps' in files);
  assert.deepEqual([files.stamps.length, files.isFromServer, latin.remote?.hasEtags], [2, true, false]);
});

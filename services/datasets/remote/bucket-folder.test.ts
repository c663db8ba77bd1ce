import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { pictures } from '@thaw/common/modalities/pictures/pictures.ts';
import { texts } from '@thaw/common/modalities/texts/texts.ts';
import { tarFile } from '../../../test/support/fixtures/tar-file.ts';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { findSamples } from '../index-data-set.ts';
import type { DataSpec } from '../list-samples.ts';
import { listRemote } from './remote-source.ts';
import { smallBucket } from './testing/small-bucket.ts';

const split = { kind: 'hash', train: 0.6, validation: 0.2, test: 0.2 } as const;

async function listed(context: TestContext, objects: Parameters<typeof smallBucket>[1], spec: Partial<DataSpec> = {}) {
  const s3 = { endpoint: await smallBucket(context, objects) };
  const told: string[] = [];
  const found = await listRemote(
    { source: 's3://data', split, of: pictures, ...spec },
    { s3, fetching: (what) => void told.push(what) },
  );
  return {
    ...found,
    told,
    lines: Array.from(found.samples, ({ id, label, set }) => [id, label, set].join(' ').trim()),
  };
}

test('classes of a bucket are listed over several pages, with the size of each sample', async (context) => {
  const cats = Object.fromEntries([1, 2, 3, 4, 5].map((i) => [`cat/${i}.png`, 'x'.repeat(i)]));
  const others = { 'cat/6.tga': '', 'cat/.7.png': '', '.git/8.png': '', 'dog/deep/1.jpg': 'a dog' };
  const { lines, looked, warnings, told } = await listed(context, { ...cats, ...others });
  assert.deepEqual(lines, [...Object.keys(cats).map((id) => `${id} cat`), 'dog/deep/1.jpg dog']);
  assert.deepEqual([[...looked.bytes], told], [[1, 2, 3, 4, 5, 5], ['the list of s3://data']]);
  assert.match(warnings.join(), /^1 of 7 files in data are left out, .*: 1 \.tga$/);
});

const tar = tarFile({ 'a.jpg': 'picture', 'a.cls': '1' });

test('tars of a bucket lie in folders of sets, or one is named', async (context) => {
  const objects = { 'train/0.tar': tar, 'val/0.tar': tar, 'old/0.tar': tar, 'classes.txt': 'cat\ndog' };
  const { lines, told, remote } = await listed(context, objects);
  assert.deepEqual(lines, ['train/0.tar/a.jpg dog train', 'val/0.tar/a.jpg dog validation']);
  assert.deepEqual(told, ['the headers of 2 tars in s3://data']);
  const read = async (bytes: number) => String(await remote.read({ path: 'val/0.tar', offset: 512, bytes }));
  assert.deepEqual([await read(7), await read(0)], ['picture', '']);
  assert.deepEqual((await listed(context, objects, { source: 's3://data/old/0.tar' })).lines, ['0.tar/a.jpg 1']);
  assert.deepEqual((await listed(context, objects, { labels: 'numbers' })).samples.labels, ['1']);
});

test('a tar that changes while it is listed is refused', async (context) => {
  const endpoint = await smallBucket(
    context,
    { '0.tar': tarFile({ 'a.jpg': 'another', 'a.cls': '1' }) },
    { '0.tar': tar },
  );
  await assert.rejects(listRemote({ source: 's3://data', split, of: pictures }, { s3: { endpoint } }), {
    code: 'DataInvalid',
    message: 's3://data/0.tar has changed while its headers were read',
  });
});

test('a list in a bucket has the groups that the job names, and the lines of the samples that are there', async (context) => {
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
  assert.deepEqual([samples.missing, samples.placeOf('dog')], [['gone.png'], 's3://data/a.csv:4']);
});

const refusals: readonly (readonly [what: string, Record<string, string>, Partial<DataSpec>, code: string, RegExp])[] =
  [
    [
      'classes without samples',
      { 'cat/1.png': '', 'cow/.1.png': '', 'dog/1.tga': '' },
      {},
      'DataInvalid',
      /found no picture in "cow", "dog" \(1 \.tga\); expected one folder/,
    ],
    [
      'a packed tar',
      { '0.tar.gz': '' },
      {},
      'DataInvalid',
      /found s3:\/\/data\/0\.tar\.gz; expected a \.tar that is not compressed/,
    ],
    [
      'shards that are not there',
      { 'cat/1.png': '' },
      { format: 'webdataset' },
      'DataInvalid',
      /found no \.tar in s3:\/\/data; expected tar shards/,
    ],
    [
      'a group of a folder',
      {},
      { split: { ...split, group: 'farm' } },
      'DataInvalid',
      /a folder has no columns; expected a CSV with columns path, label and farm$/,
    ],
  ];

for (const [what, objects, spec, code, message] of refusals) {
  test(`refused of a bucket: ${what}`, (context) => assert.rejects(listed(context, objects, spec), { code, message }));
}

test('refused of a web server: a folder, boxes, and texts that stand in their list', async (context) => {
  const address = `${await smallBucket(context, { 'a.csv': 'text,label\nHello,ham' })}/data`;
  const places = { baseDirectory: '/', cacheDirectory: await temporaryFolder(context) };
  for (const [spec, code, message] of [
    [{ source: address, format: 'imageFolder' }, 'JobInvalid', /a web server lists no folders; expected https:/],
    [
      { source: `${address}/a.json`, labels: 'boxes' },
      'NotSupported',
      /a\.json, whose labels are read on this machine alone/,
    ],
    [
      { source: `${address}/a.csv`, of: texts },
      'NotSupported',
      /a\.csv holds its texts itself, which is read on this machine only/,
    ],
  ] as const)
    await assert.rejects(findSamples({ split, of: pictures, ...spec }, places), { code, message });
});

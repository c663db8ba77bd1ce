import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { test } from 'node:test';
import { etagStamp, requireStamp } from '@thaw/common/data/etag-stamp.ts';
import { splitNames } from '@thaw/common/data/manifest.ts';
import { bucketRoot } from '@thaw/fetching/remote-root.ts';
import { checkData } from '../check-data.ts';
import type { IndexedDataset } from '../index-dataset.ts';
import { BucketFolder } from '../storage/bucket-folder.ts';
import { csv, mediaFiles, range } from '../testing/media-files.ts';
import { filesOf, remoteSample } from './remote-files.ts';
import { bucketJob } from './testing/bucket-job.ts';
import { type BucketQuirks, smallBucket } from './testing/small-bucket.ts';

const names = range(20).map((i) => `${i % 2 ? 'wave' : 'clap'}/${i}.txt`);
const texts = mediaFiles(names);
const idsBySplit = ({ manifest }: IndexedDataset) => splitNames.map((set) => [...manifest.sets[set].ids]);

for (const [folder, keyOf] of [
  ['batch #2?', (name) => `batch #2?/${name}`],
  ['100%25 a+b', (name) => `100%25 a+b/${name}`],
  ['{a,b}', (name) => `{a,b}/${name}`],
  ['/a//b', (name) => `/a//b/${name}`],
  ['slash', (name) => `slash//${name}`],
  ['dot', (name) => `dot/././${name.replace('/', '//')}`],
  ['alike', (name) => `alike/${name.replace(/\/1(\d)/, '//$1')}`],
] satisfies [string, (name: string) => string][]) {
  test(`all samples of a bucket are read and found again, with keys such as ${keyOf('wave/11.txt')}`, async (context) => {
    const keys = names.map(keyOf);
    const endpoint = await smallBucket(context, mediaFiles(keys));
    const { manifest, root } = await (await bucketJob(context, endpoint, { data: `s3://data/${folder}` })).index();
    assert.deepEqual(manifest.classes, ['clap', 'wave']);
    const samples = splitNames.flatMap((set) =>
      Array.from(manifest.sets[set].ids, (_, index) => remoteSample(manifest, { set, index })),
    );
    const bucket = new BucketFolder(bucketRoot(root, 'data', { endpoint }), { field: 'data' });
    const contents = await Promise.all(samples.map((sample) => filesOf(bucket.root, true).read(sample)));
    assert.deepEqual(contents.map(String).sort(), keys.sort());
    await bucket.include(() => samples.map(({ path }) => `${bucket.location}/${path}`));
    for (const { path, stamp } of samples) {
      assert.doesNotMatch(path, /^\//);
      assert.equal(bucket.sampleAt(`${bucket.location}/${path}`)?.stamp, stamp, path);
    }
  });
}

test('a table may list s3:// addresses that contain "#"', async (context) => {
  const keys = names.map((name) => `batch #2/${name.replace('/', '/#')}`);
  const objects = {
    ...mediaFiles(keys),
    'all.csv': csv(
      'path,label',
      keys.map((key, i) => [`s3://data/${key}`, i % 2]),
    ),
  };
  const { index } = await bucketJob(context, await smallBucket(context, objects), { data: 's3://data/all.csv' });
  assert.equal(idsBySplit(await index()).flat().length, 20);
});

test('an ETag matches its stamp with or without quotes and W/, and stored stamps keep their values', () => {
  const md5 = 'ab'.repeat(16);
  for (const bare of [md5, `${md5}-2`]) {
    const spellings = [bare, `"${bare}"`, `W/"${bare}"`];
    for (const listed of spellings) {
      const stored = listed === `"${md5}"` ? md5 : createHash('sha256').update(listed).digest('hex').slice(0, 32);
      assert.equal(etagStamp(listed), stored);
      for (const sent of spellings) requireStamp('a', [sent], stored);
      assert.throws(() => requireStamp('a', [`"${bare}0"`], stored), { code: 'DataInvalid' });
    }
  }
});

test('copies in a bucket are reported, and share a split', async (context) => {
  const copies = Object.fromEntries(names.map((name) => [name.replace('.', ' (1).'), name]));
  const objects = { ...texts, ...copies, 'clap/stray.txt': 'wave/1.txt' };
  const open = async (quirks: BucketQuirks) => bucketJob(context, await smallBucket(context, objects, objects, quirks));
  const { spec, options, index } = await open({ listedEtag: (etag) => etag.replaceAll('"', '') });
  const current = await index();
  for (const ids of idsBySplit(current)) for (const id of ids) assert.ok(ids.includes(copies[id] ?? id), id);
  assert.match(current.warnings.join(), /more than one class.*stray/);
  assert.equal((await checkData(spec, options, () => {})).copies.length, 21);

  const withoutDigests = await (await open({ listedEtag: () => `"${'0'.repeat(32)}-1"` })).index();
  assert.doesNotMatch(withoutDigests.warnings.join(), /duplicated/);
});

test('archived objects stay in the manifest, and count against the limit unless they are restored', async (context) => {
  let archived: string[] = [];
  const endpoint = await smallBucket(context, texts, texts, {
    storageClassOf: () => 'DEEP_ARCHIVE',
    errorOf: (key) => (archived.includes(key) ? '<Code>InvalidObjectState</Code>' : undefined),
  });
  const { index } = await bucketJob(context, endpoint);
  const restored = await index();
  assert.doesNotMatch(restored.warnings.join(), /archived/);
  archived = [...restored.manifest.sets.train.ids].slice(0, 2);
  const { warnings, manifest } = await index();
  assert.match(warnings.join(), new RegExp(`2 samples are archived.*${archived[0]}`));
  assert.equal(manifest.digest, restored.manifest.digest);
  archived = names;
  await assert.rejects(index(), { code: 'DataInvalid', message: /16 of 16 train .*archived.*maxBadSamples/ });
});

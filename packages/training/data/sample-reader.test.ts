import assert from 'node:assert/strict';
import path from 'node:path';
import { test } from 'node:test';
import { contentOf } from '@thaw/common/data/sample-file.ts';
import { folderWith, temporaryFolder, writeFiles } from '../../../test/support/fixtures/temporary-folder.ts';
import { detectChanges } from './detect-changes.ts';
import { localSamples } from './sample-reader.ts';

const place = { set: 'train', index: 0 } as const;
const none = { ids: [], paths: [], labels: [], byteLengths: [] };

/** `identity` identifies the file by its content, or by its file stamp if it was not hashed. */
function aSet(identity: { contents: string[] } | { stamps: string[] }) {
  const train = { ids: ['a'], paths: ['a.mp4'], labels: [0], byteLengths: [5], ...identity };
  return { sets: { train, validation: none, test: none } };
}

test("the sample reader returns a file's path only while the file's content matches the manifest", async (context) => {
  const root = await folderWith(context, { 'a.mp4': 'hello' });
  const samples = localSamples({ manifest: aSet({ contents: [contentOf(Buffer.from('hello'))] }), root });
  assert.equal(await samples.fileOf(place), path.join(root, 'a.mp4'));
  assert.equal(await samples.fileOf(place), path.join(root, 'a.mp4'));
  await writeFiles(root, { 'a.mp4': 'other' });
  await assert.rejects(samples.fileOf(place), /DataInvalid.*a\.mp4: found bytes with sha256/);
  await writeFiles(root, { 'a.mp4': 'longer' });
  await assert.rejects(samples.fileOf(place), /DataInvalid.*found 6 bytes; expected the 5/);
});

test("the sample reader reads and verifies only a sample's own byte range within a larger file", async (context) => {
  const root = await temporaryFolder(context);
  const { sets } = aSet({ contents: [contentOf(Buffer.from('hello'))] });
  const samples = localSamples({ manifest: { sets: { ...sets, train: { ...sets.train, offsets: [2] } } }, root });
  const there = { file: path.join(root, 'a.mp4'), offset: 2, bytes: 5 };
  await writeFiles(root, { 'a.mp4': '..hello..' });
  assert.deepEqual(await samples.fileOf(place), there);
  assert.equal(Buffer.from(await samples.read(place)).toString(), 'hello');
  await writeFiles(root, { 'a.mp4': '..hello, and more' });
  assert.deepEqual(await samples.fileOf(place), there);
  await writeFiles(root, { 'a.mp4': '..other' });
  await assert.rejects(samples.fileOf(place), /DataInvalid.*a\.mp4: found bytes with sha256/);
  await writeFiles(root, { 'a.mp4': '..hell' });
  await assert.rejects(samples.fileOf(place), /DataInvalid.*found 4 bytes; expected the 5/);
});

test('a file without a content hash is rejected if it changes during the run', async (context) => {
  const root = await folderWith(context, { 'a.mp4': 'hello' });
  const set = { manifest: aSet({ stamps: ['0'] }), root };
  const samples = detectChanges(localSamples(set), set);
  assert.equal(await samples.fileOf(place), path.join(root, 'a.mp4'));
  await writeFiles(root, { 'a.mp4': 'other' });
  await assert.rejects(samples.fileOf(place), /DataInvalid.*changed during the run/);
});

test('the sample reader verifies the checksum of each sample in a tar file separately', async (context) => {
  const root = await folderWith(context, { 'a.tar': 'helloother' });
  const contents = ['hello', 'world'].map((text) => contentOf(Buffer.from(text)));
  const pieces = { paths: ['a.tar', 'a.tar'], offsets: [0, 5], byteLengths: [5, 5] };
  const train = { ids: ['a', 'b'], labels: [0, 0], contents, ...pieces };
  const samples = localSamples({ manifest: { sets: { train, validation: none, test: none } }, root });
  for (const get of [samples.fileOf, samples.read]) {
    await get(place);
    await assert.rejects(get({ ...place, index: 1 }), /DataInvalid.*a\.tar: found bytes with sha256/);
  }
});

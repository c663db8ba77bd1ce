import assert from 'node:assert/strict';
import { readdir, readFile, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { markUploadComplete, markUploadStarted } from '../upload-markers.ts';
import { buildOnce, ensureExample } from './ensure-example.ts';

test('a partly uploaded example dataset cannot be used until the upload is complete', async (context) => {
  const cache = await temporaryFolder(context);
  const make = (work: string): Promise<void> => writeFile(path.join(work, 'list.csv'), 'path,label\n');
  await markUploadStarted(cache, 'cache/examples/letters-v1');
  await assert.rejects(ensureExample('letters-v1', cache, make), { code: 'NotUploaded' });
  await markUploadComplete(cache, 'cache/examples/letters-v1');
  assert.equal(await ensureExample('letters-v1', cache, make), path.join(cache, 'examples', 'letters-v1'));
});

test('two concurrent builds of the same example dataset both return the complete folder', async (context) => {
  const parent = await temporaryFolder(context);
  const folder = path.join(parent, 'pictures');
  let made = 0;
  const make = async (work: string): Promise<void> => {
    made += 1;
    await writeFile(path.join(work, 'one'), 'picture');
  };
  const places = await Promise.all([buildOnce(folder, make), buildOnce(folder, make)]);
  assert.deepEqual(places, [folder, folder]);
  assert.equal(made, 2);
  await buildOnce(folder, make);
  assert.equal(made, 2);
  assert.equal(await readFile(path.join(folder, 'one'), 'utf8'), 'picture');
  assert.deepEqual(await readdir(parent), ['pictures']);
});

test('a failed build of an example dataset leaves no files', async (context) => {
  const parent = await temporaryFolder(context);
  const failing = buildOnce(path.join(parent, 'pictures'), async (work) => {
    await writeFile(path.join(work, 'half'), '');
    throw new Error('disk full');
  });
  await assert.rejects(failing, /disk full/);
  assert.deepEqual(await readdir(parent), []);
});

test('building an example dataset fails if its temporary folder cannot be renamed', async (context) => {
  const folder = path.join(await temporaryFolder(context), 'pictures');
  await assert.rejects(
    buildOnce(folder, (work) => rm(work, { recursive: true })),
    { code: 'ENOENT' },
  );
});

import assert from 'node:assert/strict';
import { readdir, readFile, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { contentOf } from '@thaw/common/data/sample-file.ts';
import { temporaryFolder, writeFiles } from '../../../test/support/fixtures/temporary-folder.ts';
import { sampleCache, sampleCacheFolder } from './sample-cache.ts';

/** The cache has room for three files. Each letter is a file whose identity is its content. */
async function aHost(context: TestContext) {
  const cacheDirectory = await temporaryFolder(context);
  const warn = context.mock.fn();
  let files = 0;
  const newPath = (): string => path.join(cacheDirectory, String(files++));
  const open = async (wanted: string) => {
    const cache = await sampleCache({ cacheDirectory, budgetBytes: 3 * 4096, wanted, log: { warn } });
    return {
      async keep(letter: string) {
        const file = newPath();
        await writeFile(file, letter);
        await cache.keep(letter, { path: file, bytes: 1, content: contentOf(Buffer.from(letter)) });
        await rm(file);
      },
      restore: async (letter: string) => (await cache.restore(letter, newPath()))?.path,
    };
  };
  return { open, warn, cacheDirectory, folder: path.join(cacheDirectory, sampleCacheFolder) };
}

test('all trainers on a host share one size budget for cached samples', async (context) => {
  const { open, folder, warn } = await aHost(context);
  const trainers = [await open('abcde'), await open('abcde')];
  for (const [i, letter] of [...'abbcde'].entries()) await trainers[i % 2]?.keep(letter);
  assert.deepEqual([(await readdir(folder)).length, warn.mock.callCount()], [3, 0]);
});

test('a sample file that a new job evicts from the cache stays readable for a job that is using it', async (context) => {
  const { open, folder } = await aHost(context);
  const first = await open('ab');
  for (const letter of 'ab') await first.keep(letter);
  await writeFiles(folder, { '6-0123.samples': 'a pack' });
  const inUse = await first.restore('a');
  const reused = await (await open('bc')).restore('b');
  assert.deepEqual([await readFile(`${inUse}`, 'utf8'), await readFile(`${reused}`, 'utf8')], ['a', 'b']);
  assert.deepEqual([await first.restore('a'), (await readdir(folder)).length], [undefined, 1]);
});

test('an unwritable cache folder causes one warning and is used once it becomes writable', async (context) => {
  const { open, folder, cacheDirectory, warn } = await aHost(context);
  await writeFiles(cacheDirectory, { [sampleCacheFolder]: 'not a folder' });
  const cache = await open('abc');
  for (const letter of 'ab') await cache.keep(letter);
  await rm(folder);
  await cache.keep('c');
  assert.deepEqual([(await readdir(folder)).length, warn.mock.callCount()], [1, 1]);
});

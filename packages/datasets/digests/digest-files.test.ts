import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { mkdir, readdir, readFile, rename, stat, utimes, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { folderWith, temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { digestFiles, digestFolder, digestUpTo } from './digest-files.ts';

const contents = ['one', 'two', 'three'];
const sha256 = (text: string): string => createHash('sha256').update(text).digest('hex');
const factsOf = (text: string) => ({ bytes: text.length, sha256: sha256(text) });
const later = (): number => Date.now() + 10_000;

/** Hashes files of `contents`, long after their last change. */
async function begun(context: TestContext) {
  const folder = await folderWith(context, Object.fromEntries(contents.map((text, i) => [`set/${i}`, text])));
  const files = contents.map((_, i) => path.join(folder, 'set', String(i)));
  const cacheDirectory = path.join(folder, 'cache');
  const digested = async (now = later()) => [
    ...(await digestFiles(files, { source: path.join(folder, 'set'), cacheDirectory, now })),
  ];
  const kept = async (): Promise<string> => {
    const [name = 'none'] = await readdir(path.join(cacheDirectory, digestFolder));
    return path.join(cacheDirectory, digestFolder, name);
  };
  return { files, cacheDirectory, digested, kept };
}

/** A cache hit returns this fake digest; reading the file returns the real one. */
const forged = 'f'.repeat(64);
const forge = async (file: string, text: string): Promise<void> => {
  const bytes = await readFile(file);
  bytes.fill(forged, bytes.indexOf(sha256(text), 0, 'hex'), bytes.indexOf(sha256(text), 0, 'hex') + 32, 'hex');
  await writeFile(file, bytes);
};

test('a file with a cached digest is hashed again only if its file metadata changes', async (context) => {
  const { files, digested, kept } = await begun(context);
  assert.deepEqual(await digested(), contents.map(factsOf));
  await forge(await kept(), 'one');
  await forge(await kept(), 'two');
  assert.deepEqual(await digested(), [{ bytes: 3, sha256: forged }, { bytes: 3, sha256: forged }, factsOf('three')]);
  await writeFile(files[1] as string, 'six');
  assert.deepEqual(await digested(), [{ bytes: 3, sha256: forged }, factsOf('six'), factsOf('three')]);
  await forge(await kept(), 'six');
  assert.equal((await digested())[1]?.sha256, forged, 'the new digest is cached too');
});

test('byte ranges of one file are hashed and cached separately', async (context) => {
  const { files, cacheDirectory, kept } = await begun(context);
  await writeFile(files[2] as string, 'onetwosix');
  const indices = ['one', 'two', 'six'].map((_, i) => [3 * i, 3]);
  const options = {
    source: 'a',
    cacheDirectory,
    now: later(),
    pieceAt: (index: number) => indices[index] as [number, number],
  };
  const digested = async () => [
    ...(await digestFiles(
      indices.map(() => files[2] as string),
      options,
    )),
  ];
  assert.deepEqual(await digested(), ['one', 'two', 'six'].map(factsOf));
  await forge(await kept(), 'two');
  assert.deepEqual(await digested(), [factsOf('one'), { bytes: 3, sha256: forged }, factsOf('six')]);
  indices.splice(0, 3, [6, 3], [1, 3], [3, 3]);
  assert.deepEqual(await digested(), [factsOf('six'), factsOf('net'), { bytes: 3, sha256: forged }]);
});

test('the digest of a file that was just modified is not cached', async (context) => {
  const { digested, cacheDirectory } = await begun(context);
  assert.deepEqual(await digested(Date.now()), contents.map(factsOf));
  assert.deepEqual(await readdir(cacheDirectory).catch(() => []), []);
});

test('file digests are correct even if the digest cache has an old format or is unwritable', async (context) => {
  const { digested, kept, cacheDirectory } = await begun(context);
  await digested();
  await forge(await kept(), 'one');
  const bytes = await readFile(await kept());
  bytes.write('digests 1');
  await writeFile(await kept(), bytes);
  assert.deepEqual(await digested(), contents.map(factsOf));
  await rename(cacheDirectory, `${cacheDirectory}-before`);
  await mkdir(cacheDirectory);
  await writeFile(path.join(cacheDirectory, digestFolder), 'a file where the folder would be');
  assert.deepEqual(await digested(), contents.map(factsOf));
});

test('hashing a missing sample file fails with an error that names the file', async (context) => {
  const cacheDirectory = await temporaryFolder(context);
  const file = path.join(cacheDirectory, 'gone.png');
  const digested = digestFiles([file], { source: cacheDirectory, cacheDirectory, now: later() });
  await assert.rejects(digested, { code: 'SourceNotFound', message: /gone\.png cannot be read: ENOENT/ });
});

test('reusing cached file digests marks the cache file as recently used', async (context) => {
  const { digested, kept } = await begun(context);
  await digested();
  const tomorrow = 1000 * (Math.floor(Date.now() / 1000) + 86_400);
  await digested(tomorrow);
  assert.equal((await stat(await kept())).mtimeMs, tomorrow);
});

test('the digest of a file that changes while being hashed is not cached', async (context) => {
  const {
    files: [file = ''],
    cacheDirectory,
  } = await begun(context);
  const versions = ['before', 'and after'];
  const at = (): string => {
    writeFileSync(file, versions.shift() ?? '');
    return file;
  };
  const found = await digestFiles({ length: 1, at }, { source: 'a', cacheDirectory, now: later() });
  assert.deepEqual([[...found], await readdir(cacheDirectory).catch(() => [])], [[factsOf('and after')], []]);
});

test('the digest of a just-copied file is not cached, even if its modification time is old', async (context) => {
  const now = Date.now();
  const { files, digested, cacheDirectory } = await begun(context);
  for (const file of files) await utimes(file, 1, 1);
  await digested(now);
  assert.deepEqual(await readdir(cacheDirectory).catch(() => []), []);
});

test('one just-modified file does not prevent the digests of the other files from being cached', async (context) => {
  const { files, digested, kept } = await begun(context);
  const tomorrow = new Date(Date.now() + 86_400_000);
  await utimes(files[1] as string, tomorrow, tomorrow);
  for (const first of ['one', 'six']) {
    await writeFile(files[0] as string, first);
    await digested();
    const bytes = await readFile(await kept());
    assert.deepEqual(
      [first, 'two', 'three'].map((text) => bytes.includes(sha256(text), 0, 'hex')),
      [true, false, true],
    );
  }
});

test('datasets with the same folder name have separate digest caches', async (context) => {
  const { files, cacheDirectory } = await begun(context);
  for (const [source, keepsDigests] of [
    ['/a/set', true],
    ['/b/set', undefined],
    ['/c/set', false],
  ] as const)
    await digestFiles(files, { source, cacheDirectory, keepsDigests, now: later() });
  assert.equal((await readdir(path.join(cacheDirectory, digestFolder))).length, 2);
});

test('files of a dataset too large to hash are identified by size and modification time', async (context) => {
  const { files, cacheDirectory } = await begun(context);
  for (const file of files) await utimes(file, 1, 1);
  // Reading a folder would fail.
  const all = [...files, path.dirname(cacheDirectory)];
  const found = await digestUpTo(10, all, { source: 'a', cacheDirectory, now: later() });
  assert.ok('stamps' in found);
  const [one, two, three] = found.stamps;
  assert.deepEqual([found.stamps.length, one === two, one === three], [4, true, false]);
});

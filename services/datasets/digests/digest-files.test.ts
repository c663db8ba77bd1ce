import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { mkdir, readdir, readFile, rename, stat, utimes, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { temporaryFolder, writeFiles } from '../../../test/support/fixtures/temporary-folder.ts';
import { digestFiles, digestFolder, digestUpTo } from './digest-files.ts';

const contents = ['one', 'two', 'three'];
const sha256 = (text: string): string => createHash('sha256').update(text).digest('hex');
const factsOf = (text: string) => ({ bytes: text.length, sha256: sha256(text) });
const later = (): number => Date.now() + 10_000;

/** Digests files of `contents`, at a time when they have been there for long. */
async function begun(context: TestContext) {
  const folder = await temporaryFolder(context);
  await writeFiles(folder, Object.fromEntries(contents.map((text, i) => [`set/${i}`, text])));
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

/** Whoever believes what is kept says this digest, and whoever reads the file another. */
const forged = 'f'.repeat(64);
const forge = async (file: string, text: string): Promise<void> => {
  const bytes = await readFile(file);
  bytes.fill(forged, bytes.indexOf(sha256(text), 0, 'hex'), bytes.indexOf(sha256(text), 0, 'hex') + 32, 'hex');
  await writeFile(file, bytes);
};

test('what was digested before is not read again, unless it looks changed', async (context) => {
  const { files, digested, kept } = await begun(context);
  assert.deepEqual(await digested(), contents.map(factsOf));
  await forge(await kept(), 'one');
  await forge(await kept(), 'two');
  assert.deepEqual(await digested(), [{ bytes: 3, sha256: forged }, { bytes: 3, sha256: forged }, factsOf('three')]);
  await writeFile(files[1] as string, 'six');
  assert.deepEqual(await digested(), [{ bytes: 3, sha256: forged }, factsOf('six'), factsOf('three')]);
  await forge(await kept(), 'six');
  assert.equal((await digested())[1]?.sha256, forged, 'what was read anew is kept too');
});

test('pieces of one file are digested by themselves, and known again by their places', async (context) => {
  const { files, cacheDirectory, kept } = await begun(context);
  await writeFile(files[2] as string, 'onetwosix');
  const places = ['one', 'two', 'six'].map((_, i) => [3 * i, 3]);
  const options = {
    source: 'a',
    cacheDirectory,
    now: later(),
    pieceAt: (place: number) => places[place] as [number, number],
  };
  const digested = async () => [
    ...(await digestFiles(
      places.map(() => files[2] as string),
      options,
    )),
  ];
  assert.deepEqual(await digested(), ['one', 'two', 'six'].map(factsOf));
  await forge(await kept(), 'two');
  assert.deepEqual(await digested(), [factsOf('one'), { bytes: 3, sha256: forged }, factsOf('six')]);
  places.splice(0, 3, [6, 3], [1, 3], [3, 3]);
  assert.deepEqual(await digested(), [factsOf('six'), factsOf('net'), { bytes: 3, sha256: forged }]);
});

test('a file that has just changed is read again: the next change might have the same time', async (context) => {
  const { digested, cacheDirectory } = await begun(context);
  assert.deepEqual(await digested(Date.now()), contents.map(factsOf));
  assert.deepEqual(await readdir(cacheDirectory).catch(() => []), []);
});

test('digests of another version, and a folder that takes none, cost time only', async (context) => {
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

test('a sample that is not there is named', async (context) => {
  const cacheDirectory = await temporaryFolder(context);
  const file = path.join(cacheDirectory, 'gone.png');
  const digested = digestFiles([file], { source: cacheDirectory, cacheDirectory, now: later() });
  await assert.rejects(digested, { code: 'SourceNotFound', message: /gone\.png cannot be read: ENOENT/ });
});

test('digests that are used again have the time of that use', async (context) => {
  const { digested, kept } = await begun(context);
  await digested();
  const tomorrow = 1000 * (Math.floor(Date.now() / 1000) + 86_400);
  await digested(tomorrow);
  assert.equal((await stat(await kept())).mtimeMs, tomorrow);
});

test('a file that changes between the look at it and its reading is not kept', async (context) => {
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

test('a copy that was just made is not kept, however old it says it is', async (context) => {
  const now = Date.now();
  const { files, digested, cacheDirectory } = await begun(context);
  for (const file of files) await utimes(file, 1, 1);
  await digested(now);
  assert.deepEqual(await readdir(cacheDirectory).catch(() => []), []);
});

test('files that have settled are kept beside one that has not', async (context) => {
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

test('data sets of one name keep their digests apart, and a command that writes nothing keeps none', async (context) => {
  const { files, cacheDirectory } = await begun(context);
  for (const [source, keepsDigests] of [
    ['/a/set', true],
    ['/b/set', undefined],
    ['/c/set', false],
  ] as const)
    await digestFiles(files, { source, cacheDirectory, keepsDigests, now: later() });
  assert.equal((await readdir(path.join(cacheDirectory, digestFolder))).length, 2);
});

test('too large a data set is not read, and its files look alike where they have one length and time', async (context) => {
  const { files, cacheDirectory } = await begun(context);
  for (const file of files) await utimes(file, 1, 1);
  // Reading a folder would fail.
  const all = [...files, path.dirname(cacheDirectory)];
  const found = await digestUpTo(10, all, { source: 'a', cacheDirectory, now: later() });
  assert.ok('looks' in found);
  const [one, two, three] = found.looks;
  assert.deepEqual([found.looks.length, one === two, one === three], [4, true, false]);
});

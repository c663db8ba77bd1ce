import assert from 'node:assert/strict';
import { readdir, readFile, stat, utimes, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { filesOpenIn } from '../../../test/support/files-open-in.ts';
import { temporaryFolder, writeFiles } from '../../../test/support/fixtures/temporary-folder.ts';
import { type NamedSample, type SampleCacheOptions, sampleCache, sampleCacheFolder } from './sample-cache.ts';

const sampleBytes = 1000;
const sampleOf = (content: string): NamedSample => [content, Buffer.alloc(sampleBytes, content)];

/** Opens the sample cache as a separate process would, for a job that reads these contents. */
function opened(cacheDirectory: string, contents: string, changes: Partial<SampleCacheOptions> = {}) {
  const warnings: string[] = [];
  const log = { warn: (_: object, text: string) => warnings.push(text) } as unknown as SampleCacheOptions['log'];
  const wanted = new Map([...contents].map((content) => [content, sampleBytes]));
  const opening = sampleCache({ cacheDirectory, budgetBytes: 1e6, wanted, log, ...changes });
  return opening.then((kept) => ({ ...kept, warnings }));
}

type Kept = Awaited<ReturnType<typeof opened>>;

async function heldBy(kept: Kept, contents: string): Promise<string> {
  const found = await Promise.all([...contents].map((content) => kept.read(content)));
  for (const [i, bytes] of found.entries()) {
    if (bytes) assert.deepEqual(Buffer.from(bytes), sampleOf(contents[i] as string)[1]);
  }
  return [...contents].filter((_, i) => found[i] !== null).join('');
}

async function filesOf(cacheDirectory: string): Promise<string[]> {
  const folder = path.join(cacheDirectory, sampleCacheFolder);
  return (await readdir(folder)).map((name) => path.join(folder, name));
}

test('cached samples are readable by the writer and by later processes', async (context) => {
  const cache = await temporaryFolder(context);
  const first = await opened(cache, 'abcd');
  await first.write([sampleOf('a'), ['b', Buffer.alloc(0)]]);
  await first.write([sampleOf('c')]);
  assert.equal((await first.read('b'))?.length, 0);
  for (const kept of [first, await opened(cache, 'abcd')]) assert.equal(await heldBy(kept, 'acd'), 'ac');
  await first.write([]);
  assert.deepEqual([first.warnings, (await filesOf(cache)).length, await filesOpenIn(cache)], [[], 2, []]);
});

test('the budget applies across all writers', async (context) => {
  const cache = await temporaryFolder(context);
  const [one, other] = [
    await opened(cache, 'abcdef', { budgetBytes: 3500 }),
    await opened(cache, 'abcdef', { budgetBytes: 3500 }),
  ];
  for (const content of 'abcdef') await (content < 'c' ? one : other).write([sampleOf(content)]);
  assert.equal(await heldBy(await opened(cache, 'abcdef'), 'abcdef'), 'abc');
});

test('files of other jobs are evicted as needed, least recently used first', async (context) => {
  const cache = await temporaryFolder(context);
  const before = await opened(cache, 'abc');
  for (const [i, content] of [...'abc'].entries()) {
    const known = new Set(await filesOf(cache).catch(() => []));
    await before.write([sampleOf(content)]);
    const [file] = (await filesOf(cache)).filter((name) => !known.has(name));
    await utimes(file as string, 1000 - i, 1000 - i);
  }
  await opened(cache, 'c');
  const next = await opened(cache, 'cxy', { budgetBytes: 4500 });
  await next.write([sampleOf('x'), sampleOf('y')]);
  assert.equal(await heldBy(await opened(cache, 'abcxy'), 'abcxy'), 'acxy');
});

test('a file counts as used when a job finds a sample in it, and is not evicted for that job', async (context) => {
  const cache = await temporaryFolder(context);
  const before = await opened(cache, 'abcd');
  for (const content of 'abcd') await before.write([sampleOf(content)]);
  const files = (await filesOf(cache)).sort();
  const contentIn = async (file = ''): Promise<string> => (await readFile(file, 'latin1')).slice(-1);
  for (const [i, usedAt] of [3, 1, 4, 2].entries()) await utimes(files[i] as string, usedAt, usedAt);
  await opened(cache, await contentIn(files[1]));
  await opened(cache, 'x', { budgetBytes: 3500 });
  assert.deepEqual((await filesOf(cache)).sort(), [files[1], files[2]]);
  await opened(cache, await contentIn(files[2]), { budgetBytes: 0 });
  assert.deepEqual(await filesOf(cache), [files[2]]);
});

test('files that are damaged, or gone, hold nothing', async (context) => {
  const cache = await temporaryFolder(context);
  const kept = await opened(cache, 'abc');
  for (const content of 'abc') await kept.write([sampleOf(content)]);
  const [cut, mixed, whole] = (await filesOf(cache)) as [string, string, string];
  assert.equal((await stat(whole)).size, Number.parseInt(path.basename(whole), 10));
  await writeFile(cut, 'x');
  await writeFile(mixed, Buffer.from([3, 0, 0, 0, 1, 2, 3]));
  const next = await opened(cache, 'abc');
  assert.equal((await heldBy(next, 'abc')).length, 1);
  assert.equal((await heldBy(kept, 'abc')).length, 1);
});

test('a read-only folder disables writing with one warning', async (context) => {
  const folder = await temporaryFolder(context);
  const cacheDirectory = path.join(folder, 'a-file');
  await writeFile(cacheDirectory, '');
  const kept = await opened(cacheDirectory, 'ab');
  await kept.write([sampleOf('a')]);
  await kept.write([sampleOf('b')]);
  assert.equal(await kept.read('a'), null);
  assert.equal(kept.warnings.length, 1);
  assert.match(kept.warnings[0] as string, /disk: ENOTDIR.*continues/);
});

test('corruption is detected in a sample that is not named by its content digest', async (context) => {
  const cache = await temporaryFolder(context);
  await (await opened(cache, 'ab')).write([sampleOf('a'), sampleOf('b')]);
  const [file = ''] = await filesOf(cache);
  await writeFile(file, Buffer.concat([(await readFile(file)).subarray(0, -1), Buffer.from('c')]));
  assert.equal(await heldBy(await opened(cache, 'ab'), 'ab'), 'a');
});

test('a file may take the last byte of the room, and one that is being written is left alone', async (context) => {
  const [measured, cache] = [await temporaryFolder(context), await temporaryFolder(context)];
  await (await opened(measured, 'a')).write([sampleOf('a')]);
  const { size } = await stat((await filesOf(measured))[0] as string);
  await writeFiles(cache, { [path.join(sampleCacheFolder, '9999-other.samples.part')]: 'half' });
  const kept = await opened(cache, 'a', { budgetBytes: size });
  await kept.write([sampleOf('a')]);
  assert.deepEqual([await heldBy(kept, 'a'), (await filesOf(cache)).length], ['a', 2]);
});

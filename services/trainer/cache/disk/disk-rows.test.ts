import assert from 'node:assert/strict';
import { chmod, readdir, stat, truncate, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import type { Logger } from '@thaw/common/system/logger.ts';
import { filesOpenIn } from '../../../../test/support/files-open-in.ts';
import { temporaryFolder } from '../../../../test/support/fixtures/temporary-folder.ts';
import { noFeatureCounts } from '../feature-counts.ts';
import type { Entry, Level, SampleRef } from '../level.ts';
import { diskRows } from './disk-rows.ts';
import { packBlockBytes, packHeaderBytes } from './pack-file.ts';
import { markUsed, storedLevels } from './pack-folder.ts';

const rowBytes = 64;
const aLevel = (digit: string): Level => ({ key: digit.repeat(64), name: `level ${digit}`, rowBytes });
const level = aLevel('a');
/** The index of a sample that has no key. */
const onlyNamed = 99;
const refs = (...indices: number[]): SampleRef[] => indices.map((index) => ({ set: 'train', index, view: 0 }));
const rowOf = ({ index }: SampleRef): Uint8Array => new Uint8Array(rowBytes).fill(index + 1);
const entries = (...indices: number[]): Entry[] => refs(...indices).map((ref) => [ref, rowOf(ref)]);

/** Opens the cache as a separate process would. */
function opened(root: string, { budgetBytes = 1e6, content = 'content', writer = '' } = {}) {
  const warnings: string[] = [];
  const log = { warn: (_: object, text: string) => warnings.push(text), info: () => {} } as unknown as Logger;
  const counts = noFeatureCounts();
  const keyOf = ({ index }: SampleRef): string | null =>
    index === onlyNamed ? null : Buffer.from(`${content} ${index}`.padEnd(16)).toString('hex');
  const rows = diskRows({ root, budgetBytes, keyOf, writer, counts, log, now: () => new Date(5000) });
  rows.retain([level]);
  return { rows, counts, warnings };
}

async function filled(context: TestContext, ...indices: number[]) {
  const root = await temporaryFolder(context);
  const { rows } = opened(root);
  rows.reserveLevels([{ level, refs: refs(...indices) }]);
  rows.append(level, entries(...indices));
  const folder = path.join(root, level.key);
  const [pack = ''] = (await readdir(folder)).filter((name) => name.endsWith('.pack'));
  return { root, rows, pack: path.join(folder, pack) };
}

async function bytesUnder(root: string): Promise<number> {
  const files = await readdir(root, { recursive: true, withFileTypes: true });
  const sizes = files
    .filter((file) => file.isFile())
    .map(async (file) => (await stat(path.join(file.parentPath, file.name))).size);
  return (await Promise.all(sizes)).reduce((sum, size) => sum + size, 0);
}

test('another process reads cached rows after verifying them', async (context) => {
  const { root } = await filled(context, 0, 1, 2);
  const { rows, counts, warnings } = opened(root);
  const found = (has: 'has' | 'hasUnverified'): boolean[] => refs(0, 1, 2, 3).map((ref) => rows[has](level, ref));
  assert.deepEqual([found('has'), found('hasUnverified')], [Array(4).fill(false), [true, true, true, false]]);
  const read = await rows.read(level, refs(0, 1, 2));
  assert.deepEqual(
    read.map((row) => new Uint8Array(row ?? [])),
    refs(0, 1, 2).map(rowOf),
  );
  rows.markVerified(level);
  assert.deepEqual([found('has'), found('hasUnverified')], [[true, true, true, false], Array(4).fill(false)]);
  assert.deepEqual([counts.corrupt, warnings], [0, []]);
  rows.retain([aLevel('b'), level]);
  assert.deepEqual(found('has'), [true, true, true, false], 'the next stage needs no verification');
  rows.disable(level);
  assert.deepEqual([found('has'), found('hasUnverified')], [Array(4).fill(false), Array(4).fill(false)]);
});

test('a rescan finds the blocks that another process has appended', async (context) => {
  const { root, rows } = await filled(context, 0);
  const other = opened(root);
  other.rows.reserveLevels([{ level, refs: refs(5) }]);
  other.rows.append(level, entries(5));
  const unproven = (): boolean[] => refs(0, 5, 1, 2).map((ref) => other.rows.hasUnverified(level, ref));
  assert.deepEqual(unproven(), [true, false, false, false]);
  assert.ok(other.rows.has(level, refs(5)[0] as SampleRef), 'its own rows need no verification');
  for (const index of [1, 2]) {
    rows.reserveLevels([{ level, refs: refs(index) }]);
    rows.append(level, entries(index));
    await other.rows.rescan(level);
    assert.deepEqual(unproven(), [true, false, true, index === 2]);
  }
  assert.deepEqual([other.counts.corrupt, other.warnings], [0, []]);
});

test('a file with other content finds no row', async (context) => {
  const { root } = await filled(context, 0);
  const { rows } = opened(root, { content: 'changed' });
  assert.deepEqual(await rows.read(level, refs(0)), [undefined]);
});

const damages: [string, (pack: string) => Promise<void>, readable: number][] = [
  ['a row with another bit', (pack) => overwrite(pack, -1, 0xff), 2],
  ['an index with another bit', (pack) => overwrite(pack, packHeaderBytes + 9, 0xff), 0],
  ['another version', (pack) => overwrite(pack, 8, 2), 0],
  ['half a block at its end', (pack) => truncate(pack, packHeaderBytes + packBlockBytes(3, rowBytes) - 70), 0],
  ['nothing but half a header', (pack) => truncate(pack, 20), 0],
];

async function overwrite(file: string, at: number, byte: number): Promise<void> {
  const { readFile } = await import('node:fs/promises');
  const bytes = await readFile(file);
  bytes[at < 0 ? bytes.length + at : at] = byte;
  await writeFile(file, bytes);
}

for (const [what, damage, readable] of damages) {
  test(`${what}: counted, logged with its file, and never served`, async (context) => {
    const { root, pack } = await filled(context, 0, 1, 2);
    await damage(pack);
    const { rows, counts, warnings } = opened(root);
    const found = await rows.read(level, refs(0, 1, 2));
    assert.equal(found.filter((row) => row !== undefined).length, readable);
    await rows.rescan(level);
    assert.equal(counts.corrupt, 1);
    assert.match(warnings.join(), /damaged: .*a{64}/);
  });
}

test('space that a running process reserved for its next block is not corruption', async (context) => {
  const { root, pack } = await filled(context, 0);
  await truncate(pack, packHeaderBytes + 2 * packBlockBytes(1, rowBytes));
  const { rows, counts, warnings } = opened(root);
  assert.deepEqual([refs(0).map((ref) => rows.hasUnverified(level, ref)), counts.corrupt, warnings], [[true], 0, []]);
});

test('a bad sample is not written, and a row only once', async (context) => {
  const { rows } = await filled(context, 0);
  rows.reserveLevels([{ level, refs: refs(0, 1, 2) }]);
  rows.append(level, [[refs(1)[0] as SampleRef, 'bad'], ...entries(0, 2, 2)]);
  const held = refs(0, 1, 2).map((ref) => rows.has(level, ref));
  assert.deepEqual([held, rows.bytesWritten], [[true, false, true], 2 * packBlockBytes(1, rowBytes)]);
});

test('the budget is used to its last byte, and a level in use is not removed for its own rows', async (context) => {
  const budgetBytes = (await bytesUnder((await filled(context, 0)).root)) + packBlockBytes(1, rowBytes);
  const root = await temporaryFolder(context);
  const { rows } = opened(root, { budgetBytes });
  for (const indices of [[0], [1, 2]]) {
    rows.reserveLevels([{ level, refs: refs(...indices) }]);
    rows.append(level, entries(...indices));
  }
  const held = refs(0, 1, 2).map((ref) => rows.has(level, ref));
  assert.deepEqual([held, await bytesUnder(root)], [[true, true, false], budgetBytes]);
  const directory = path.join(root, level.key);
  const stored = { key: level.key, directory, name: 'level a', bytes: budgetBytes, usedAt: 5000 };
  assert.deepEqual(storedLevels(root), [stored]);
});

test('a folder that fails in the middle of a fill has no room any more', async (context) => {
  const root = await temporaryFolder(context);
  const { rows, warnings } = opened(root);
  rows.reserveLevels([{ level, refs: refs(0, 1) }]);
  await writeFile(path.join(root, level.key), 'a file where a folder should be');
  rows.append(level, entries(0));
  assert.deepEqual([rows.roomFor(level), warnings.length], [0, 1]);
});

test('a corrupt row is rewritten', async (context) => {
  const { root, pack } = await filled(context, 0, 1, 2);
  await overwrite(pack, -1, 0xff);
  const { rows } = opened(root);
  const [, , last] = refs(0, 1, 2) as [SampleRef, SampleRef, SampleRef];
  assert.deepEqual(await rows.read(level, [last]), [undefined]);
  rows.reserveLevels([{ level, refs: [last] }]);
  rows.append(level, [[last, rowOf(last)]]);
  const [read] = await rows.read(level, [last]);
  assert.deepEqual(new Uint8Array(read ?? []), rowOf(last));
});

test('two writers share one folder and never pass its budget', async (context) => {
  const root = await temporaryFolder(context);
  const budgetBytes = 4000;
  const all = Array.from({ length: 60 }, (_, i) => i);
  const writers = [opened(root, { budgetBytes }), opened(root, { budgetBytes })];
  for (const { rows } of writers) rows.reserveLevels([{ level, refs: refs(...all) }]);
  for (const index of all) {
    writers[index % 2]?.rows.append(level, entries(index));
    assert.ok((await bytesUnder(root)) <= budgetBytes);
  }
  assert.ok((await bytesUnder(root)) > budgetBytes / 2);
  const { rows } = opened(root);
  const held = (await rows.read(level, refs(...all))).filter((row) => row !== undefined).length;
  assert.ok(held > 15 && held < 60, `${held} rows`);
});

test('levels of other jobs are evicted, least recently used first', async (context) => {
  const { root } = await filled(context, 0, 1, 2);
  const [former, newer] = [aLevel('b'), aLevel('c')];
  for (const [other, usedAt] of [
    [former, 1000],
    [newer, 2000],
  ] as const) {
    const { rows } = opened(root);
    rows.retain([other]);
    rows.reserveLevels([{ level: other, refs: refs(0, 1, 2) }]);
    rows.append(other, entries(0, 1, 2));
    markUsed(root, other, new Date(usedAt));
  }
  const keysNow = (): string[] => storedLevels(root).map(({ key }) => key);
  assert.deepEqual(keysNow(), [former.key, newer.key, level.key]);
  const { rows } = opened(root, { budgetBytes: (await bytesUnder(root)) + 100 });
  rows.reserveLevels([{ level, refs: refs(0, 1, 2, 3) }]);
  assert.deepEqual(keysNow(), [newer.key, level.key]);
  rows.append(level, entries(3));
  assert.ok(rows.has(level, { set: 'train', index: 3, view: 0 }));
});

test('a level is marked as used by the clock that was given', async (context) => {
  const { root } = await filled(context, 0);
  assert.deepEqual(
    storedLevels(root).map(({ usedAt }) => usedAt),
    [5000],
  );
});

test('a disabled level gets no budget and evicts nothing', async (context) => {
  const { root } = await filled(context, 0, 1, 2);
  const other = aLevel('b');
  markUsed(root, other, new Date(1000));
  const { rows } = opened(root, { budgetBytes: (await bytesUnder(root)) + 2 * packBlockBytes(1, rowBytes) });
  rows.reserveLevels([{ level, refs: refs(0, 1, 2, 3) }]);
  assert.equal(rows.roomFor(level), 1);
  rows.disable(level);
  assert.deepEqual([rows.isDisabled(level), rows.roomFor(level)], [true, 0]);
  rows.reserveLevels([{ level, refs: refs(0, 1, 2, 3, 4, 5, 6, 7) }]);
  assert.equal(rows.roomFor(level), 0);
  assert.ok(storedLevels(root).some(({ key }) => key === other.key));
  rows.append(level, entries(3));
  assert.equal(rows.bytesWritten, 0);
});

test('a read-only folder disables writing with one warning', {
  skip: process.getuid?.() === 0 && 'root may write anywhere',
}, async (context) => {
  const root = await temporaryFolder(context);
  await chmod(root, 0o500);
  const { rows, warnings } = opened(root);
  rows.reserveLevels([{ level, refs: refs(0, 1) }]);
  rows.append(level, entries(0));
  rows.append(level, entries(1));
  assert.equal(warnings.length, 1);
  assert.match(warnings[0] as string, /disk: EACCES/);
});

test('a folder that cannot be made ends writing with one warning', async (context) => {
  const folder = await temporaryFolder(context);
  const root = path.join(folder, 'a-file');
  await writeFile(root, '');
  const { rows, warnings } = opened(root);
  rows.reserveLevels([{ level, refs: refs(0, 1) }]);
  rows.append(level, entries(0));
  assert.equal(rows.has(level, { set: 'train', index: 0, view: 0 }), false);
  assert.equal(warnings.length, 1);
  assert.match(warnings[0] as string, /disk: E[A-Z]+.*continues/);
});

test('verification is skipped only for rows from the same writer that are faster to read than to compute', async (context) => {
  const root = await temporaryFolder(context);
  const written = [['this', 2], ['other', 2], ['this', 1e-9], ['', 2]] as const; // biome-ignore format: one line
  for (const [index, [writer, rowSeconds]] of written.entries()) {
    const { rows } = opened(root, { writer });
    rows.reserveLevels([{ level, refs: refs(index) }]);
    rows.append(level, entries(index));
    rows.timed?.(level, rowSeconds);
  }
  const believed = ({ rows }: ReturnType<typeof opened>) => refs(0, 1, 2, 3).map((ref) => rows.has(level, ref));
  const again = opened(root, { writer: 'this' });
  await again.rows.rescan(level);
  assert.deepEqual(believed(again), [true, false, false, false]);
  assert.deepEqual(again.counts.costs.get(level.key)?.fromInput, { seconds: 2, rows: 1 });
  assert.deepEqual(believed(opened(root)), Array(4).fill(false));
  again.rows.markVerified(level, 2);
  assert.deepEqual(believed(opened(root, { writer: 'this' })), Array(4).fill(true), 'it has verified them once');
  assert.deepEqual(believed(opened(root, { writer: 'other' })), Array(4).fill(false));
});

test('the note of a writer stays within the budget', async (context) => {
  const root = await temporaryFolder(context);
  const budgetBytes = 1000;
  const { rows } = opened(root, { budgetBytes, writer: 'long'.repeat(200) });
  rows.reserveLevels([{ level, refs: refs(0) }]);
  rows.append(level, entries(0));
  rows.timed?.(level, 2);
  assert.ok(rows.has(level, refs(0)[0] as SampleRef) && (await bytesUnder(root)) <= budgetBytes);
});

test('a sample without a key gets no room, and is not written', async (context) => {
  const { rows, warnings } = opened(await temporaryFolder(context));
  rows.reserveLevels([{ level, refs: refs(onlyNamed) }]);
  assert.equal(rows.roomFor(level), 0);
  rows.reserveLevels([{ level, refs: refs(onlyNamed, 0, 1) }]);
  rows.append(level, entries(onlyNamed, 0));
  assert.deepEqual([rows.bytesWritten, warnings], [packBlockBytes(1, rowBytes), []]);
});

test('without a budget the folder is read, and nothing in it is removed or written', async (context) => {
  const { root } = await filled(context, 0);
  markUsed(root, aLevel('b'), new Date(1000));
  const before = storedLevels(root);
  const { rows, warnings } = opened(root, { budgetBytes: 0 });
  rows.reserveLevels([{ level, refs: refs(0, 1) }]);
  rows.append(level, entries(1));
  assert.deepEqual([(await rows.read(level, refs(0)))[0]?.[0], storedLevels(root), warnings], [1, before, []]);
});

test('the budget goes to levels in their order, and a level that is not named again loses its share', async (context) => {
  const other = aLevel('b');
  const budgetBytes = packHeaderBytes + 5 * packBlockBytes(1, rowBytes);
  const { rows } = opened(await temporaryFolder(context), { budgetBytes });
  const roomAfter = (...levels: Level[]): number[] => {
    rows.reserveLevels(levels.map((one) => ({ level: one, refs: refs(0, 1, 2) })));
    return [rows.roomFor(level), rows.roomFor(other)];
  };
  assert.deepEqual(roomAfter(level, other), [3, 2]);
  assert.deepEqual(roomAfter(other, level), [2, 3]);
  assert.deepEqual(roomAfter(level), [3, 0]);
});

test('a dropped level has its files closed, and counts as used when it is reopened', async (context) => {
  const { root, rows } = await filled(context, 0);
  rows.retain([]);
  assert.deepEqual(await filesOpenIn(root), []);
  markUsed(root, level, new Date(1000));
  rows.retain([level]);
  assert.deepEqual([(await rows.read(level, refs(0)))[0]?.[0], storedLevels(root)[0]?.usedAt], [1, 5000]);
});

test('a writer adds notes only to its own packs, and only if a slow disk beats recomputing', async (context) => {
  const { root } = await filled(context, 0);
  const { rows, warnings } = opened(root, { writer: 'this' });
  const believedAfter = (readings: number): boolean[] => {
    rows.timed?.(level, (readings * rowBytes) / 100e6);
    const next = opened(root, { writer: 'this' }).rows;
    return refs(0, 1).map((ref) => next.has(level, ref));
  };
  assert.deepEqual(believedAfter(2), [false, false]);
  rows.reserveLevels([{ level, refs: refs(1) }]);
  rows.append(level, entries(1));
  assert.deepEqual([believedAfter(0.99), believedAfter(1), warnings], [[false, false], [false, true], []]);
});
